/** One decision that was made: the graph, the table with the rules that matched, and "what if". */

import { useMutation, useQuery } from "@tanstack/preact-query";
import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { PageLink } from "../access/link.tsx";
import { TenantLabel } from "../access/tenants.tsx";
import { address, go } from "../address.ts";
import { get, post, Raw } from "../api/client.ts";
import { searchAll } from "../api/paging.ts";
import type { DecisionInstance, DecisionTrace, Variable } from "../api/types.ts";
import { fault, member, object, pretty } from "../json.ts";
import { Failed, Loading, Time } from "../parts/small.tsx";
import { State } from "../parts/state.tsx";
import { NO_KEY } from "./evaluations.tsx";
import { Graph, hasGraph } from "./graph.tsx";
import { Logic } from "./logic.tsx";
import { useDecisionFile } from "./queries.ts";
import "./decisions.css";

export function DecisionPage({ decision }: { decision: string }) {
  const trace = useQuery({
    queryKey: ["decision", decision],
    queryFn: ({ signal }) =>
      get<DecisionTrace>(`/v2/decision-instances/${encodeURIComponent(decision)}`, signal),
  });
  if (!trace.data) return trace.error ? <Failed error={trace.error} /> : <Loading />;
  return <Shown trace={trace.data} />;
}

/** All decisions that were evaluated together with this one. */
function useEvaluated({ decisionEvaluationKey }: DecisionTrace) {
  return useQuery({
    queryKey: ["evaluation", decisionEvaluationKey],
    queryFn: ({ signal }) =>
      searchAll<DecisionInstance>(
        "/v2/decision-instances/search",
        { filter: { decisionEvaluationKey } },
        { signal },
      ),
  });
}

function Shown({ trace }: { trace: DecisionTrace }) {
  const access = useAccess();
  const file = useDecisionFile(trace.decisionDefinitionKey, trace.decisionDefinitionId);
  const evaluated = useEvaluated(trace);
  const others = evaluated.data?.items ?? [];
  const xml = file.data?.xml;
  const decision = file.data?.decisions.get(trace.decisionDefinitionId);
  const open = (id: string) => {
    const other = others.find((it) => it.decisionDefinitionId === id);
    if (other) go(address(["decisions", other.decisionEvaluationInstanceKey]));
  };
  const definition = address(["decisions"], {
    decision: trace.decisionDefinitionId,
    version: String(trace.decisionDefinitionVersion),
    tenant: access.tenantOf(trace),
  });
  return (
    <>
      <header class="row">
        <h1>
          {trace.decisionDefinitionName} = <span class="value">{trace.result || "null"}</span>
        </h1>
        <TenantLabel of={trace} />
        <State state={trace.state} />
        <a href={definition}>Version {trace.decisionDefinitionVersion}</a>
        <span class="quiet">
          <Time at={trace.evaluationDate} />
        </span>
        {trace.processInstanceKey !== NO_KEY && (
          <PageLink to={["instances", trace.processInstanceKey]} query={{ tab: "decisions" }}>
            Process instance {trace.businessId ?? trace.processInstanceKey}
          </PageLink>
        )}
      </header>
      {trace.evaluationFailure && <Failed error={new Error(trace.evaluationFailure)} />}
      <Failed error={file.error ?? evaluated.error} />
      {others.length > 1 && (
        <nav class="row" aria-label="Decisions of this evaluation">
          {others.map((it) => (
            <a
              key={it.decisionEvaluationInstanceKey}
              class="button"
              href={address(["decisions", it.decisionEvaluationInstanceKey])}
              aria-current={
                it.decisionEvaluationInstanceKey === trace.decisionEvaluationInstanceKey
                  ? "true"
                  : undefined
              }
            >
              {it.decisionDefinitionName} = <span class="value">{it.result.slice(0, 40)}</span>
            </a>
          ))}
        </nav>
      )}
      {xml && hasGraph(xml) && (
        <Graph xml={xml} evaluated={others} selected={trace.decisionDefinitionId} onSelect={open} />
      )}
      {decision && (
        <section class="sheet">
          <h2>{trace.decisionDefinitionName}</h2>
          <Logic decision={decision} trace={trace} />
        </section>
      )}
      {access.can("DECISION_DEFINITION:CREATE_DECISION_INSTANCE", trace.decisionDefinitionId) && (
        <WhatIf key={trace.decisionEvaluationInstanceKey} trace={trace} />
      )}
    </>
  );
}

interface Evaluated {
  output: string;
  failureMessage: string | null;
  decisionEvaluationKey: string;
  evaluatedDecisions: { decisionEvaluationInstanceKey: string; decisionDefinitionId: string }[];
}

/** The same decision with other inputs: those of the process, where it was one that asked. */
function WhatIf({ trace }: { trace: DecisionTrace }) {
  const canRead = useAccess().canProcess("READ_PROCESS_INSTANCE");
  const instance =
    trace.processInstanceKey === NO_KEY || !canRead ? null : trace.processInstanceKey;
  const variables = useQuery({
    queryKey: ["decided-with", instance],
    queryFn: ({ signal }) =>
      searchAll<Variable>(
        "/v2/variables/search?truncateValues=false",
        { filter: { scopeKey: instance } },
        { signal },
      ),
    enabled: instance !== null,
    staleTime: Number.POSITIVE_INFINITY,
  });
  if (instance !== null && variables.isPending) return null;
  const inputs: (readonly [string, string])[] = variables.data
    ? variables.data.items.map((it) => [it.name, it.value])
    : trace.evaluatedInputs
        .filter((it) => /^[\p{L}_]\w*$/u.test(it.inputName))
        .map((it) => [it.inputName, it.inputValue]);
  return <Evaluation trace={trace} inputs={pretty(object(inputs))} />;
}

function Evaluation({ trace, inputs }: { trace: DecisionTrace; inputs: string }) {
  const [text, setText] = useState(inputs);
  const wrong = fault(text);
  const tenant = member("tenantId", useAccess().tenantOf(trace));
  const evaluate = useMutation({
    mutationFn: () =>
      post<Evaluated>(
        "/v2/decision-definitions/evaluation",
        new Raw(
          `{"decisionDefinitionKey":"${trace.decisionDefinitionKey}","variables":${text}${tenant}}`,
        ),
      ),
  });
  const own = evaluate.data?.evaluatedDecisions.find(
    (it) => it.decisionDefinitionId === trace.decisionDefinitionId,
  );
  return (
    <section class="sheet">
      <h2>Evaluate with other variables</h2>
      <form
        class="padded stack"
        onSubmit={(event) => {
          event.preventDefault();
          evaluate.mutate();
        }}
      >
        <label class="field">
          Variables
          <textarea
            rows={8}
            spellcheck={false}
            value={text}
            onInput={(event) => setText(event.currentTarget.value)}
          />
        </label>
        {wrong && <p class="warned">{wrong}</p>}
        <div class="row">
          <button type="submit" disabled={wrong !== undefined || evaluate.isPending}>
            Evaluate
          </button>
          {evaluate.data && (
            <span role="status">
              Result: <b class="value">{evaluate.data.output}</b> {evaluate.data.failureMessage}{" "}
              {own && (
                <a href={address(["decisions", own.decisionEvaluationInstanceKey])}>
                  View evaluation
                </a>
              )}
            </span>
          )}
        </div>
        <Failed error={evaluate.error} />
        <p class="quiet">
          This affects no process instance. The history records it as a standalone evaluation.
        </p>
      </form>
    </section>
  );
}
