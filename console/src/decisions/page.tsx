/** One decision that was made: the graph, the table with the rules that matched, and "what if". */

import { useMutation, useQuery } from "@tanstack/preact-query";
import { useMemo, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { PageLink } from "../access/link.tsx";
import { TenantLabel } from "../access/tenants.tsx";
import { address } from "../address.ts";
import { callForText, get, post, Raw } from "../api/client.ts";
import { searchAll } from "../api/paging.ts";
import type {
  DecisionDefinition,
  DecisionInstance,
  DecisionTrace,
  Variable,
} from "../api/types.ts";
import { fault, member, object, pretty } from "../json.ts";
import { Failed, Loading, Time } from "../parts/small.tsx";
import { State } from "../parts/state.tsx";
import { Graph, hasGraph } from "./graph.tsx";
import { type Decision, type DecisionTable, readDecisions } from "./table.ts";
import "./decisions.css";

/** The process instance of a decision that was evaluated by itself. */
const NO_KEY = "-1";
const READ_GRAPH = "DECISION_REQUIREMENTS_DEFINITION:READ";

export function DecisionPage({ decision }: { decision: string }) {
  const trace = useQuery({
    queryKey: ["decision", decision],
    queryFn: ({ signal }) =>
      get<DecisionTrace>(`/v2/decision-instances/${encodeURIComponent(decision)}`, signal),
  });
  if (!trace.data) return trace.error ? <Failed error={trace.error} /> : <Loading />;
  return <Shown trace={trace.data} />;
}

/** The file that the decision stands in, and the other decisions of the same evaluation. */
function useSurroundings(trace: DecisionTrace) {
  const access = useAccess();
  const file = useQuery({
    queryKey: ["decision-file", trace.decisionDefinitionKey],
    queryFn: async ({ signal }) => {
      const definition = await get<DecisionDefinition>(
        `/v2/decision-definitions/${trace.decisionDefinitionKey}`,
        signal,
      );
      if (!access.can(READ_GRAPH, definition.decisionRequirementsId)) return null;
      return callForText(
        "GET",
        `/v2/decision-requirements/${definition.decisionRequirementsKey}/xml`,
        { signal },
      );
    },
    enabled:
      access.canAny(READ_GRAPH) &&
      access.can("DECISION_DEFINITION:READ_DECISION_DEFINITION", trace.decisionDefinitionId),
    staleTime: Number.POSITIVE_INFINITY,
  });
  const others = useQuery({
    queryKey: ["evaluation", trace.decisionEvaluationKey],
    queryFn: ({ signal }) =>
      searchAll<DecisionInstance>(
        "/v2/decision-instances/search",
        { filter: { decisionEvaluationKey: trace.decisionEvaluationKey } },
        { signal },
      ),
  });
  return { xml: file.data, error: file.error, others: others.data?.items ?? [] };
}

function Shown({ trace }: { trace: DecisionTrace }) {
  const access = useAccess();
  const { xml, error, others } = useSurroundings(trace);
  const decisions = useMemo(() => (xml ? readDecisions(xml) : undefined), [xml]);
  const decision = decisions?.get(trace.decisionDefinitionId);
  return (
    <>
      <header class="row">
        <h1>
          {trace.decisionDefinitionName} = <span class="value">{trace.result || "nothing"}</span>
        </h1>
        <TenantLabel of={trace} />
        <State state={trace.state} />
        <span class="quiet">
          version {trace.decisionDefinitionVersion}, decided <Time at={trace.evaluationDate} />
        </span>
        {trace.processInstanceKey !== NO_KEY && (
          <PageLink to={["instances", trace.processInstanceKey]} query={{ tab: "decisions" }}>
            for {trace.businessId ?? trace.processInstanceKey}
          </PageLink>
        )}
      </header>
      {trace.evaluationFailure && <Failed error={new Error(trace.evaluationFailure)} />}
      <Failed error={error} />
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
      {xml && hasGraph(xml) && <Graph xml={xml} evaluated={others} />}
      {decision && (
        <section class="sheet">
          <h2>{trace.decisionDefinitionName}</h2>
          <Rules decision={decision} trace={trace} />
        </section>
      )}
      {access.can("DECISION_DEFINITION:CREATE_DECISION_INSTANCE", trace.decisionDefinitionId) && (
        <WhatIf key={trace.decisionEvaluationInstanceKey} trace={trace} />
      )}
    </>
  );
}

function Rules({ decision, trace }: { decision: Decision; trace: DecisionTrace }) {
  if (!decision.table)
    return <pre class="padded">{decision.expression || "This decision has no rules."}</pre>;
  return <RuleTable table={decision.table} trace={trace} />;
}

function RuleTable({ table, trace }: { table: DecisionTable; trace: DecisionTrace }) {
  const matched = new Set(trace.matchedRules.map((it) => it.ruleIndex));
  const values = new Map(trace.evaluatedInputs.map((it) => [it.inputId, it.inputValue]));
  return (
    <div class="scrolled">
      <table class="rules" aria-label={`Rules, ${table.hitPolicy}`}>
        <thead>
          <tr>
            <th title={table.hitPolicy}>{table.hitPolicy}</th>
            {table.inputs.map((it) => (
              <th key={it.id}>
                {it.label}
                <br />
                <b class="value">{values.get(it.id) ?? ""}</b>
              </th>
            ))}
            {table.outputs.map((it) => (
              <th key={it.id} class="output">
                ▶ {it.label}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {table.rules.map((rule, at) => (
            <tr key={rule.id} class={matched.has(at + 1) ? "matched" : ""}>
              <td>
                {at + 1} {matched.has(at + 1) && <b>matched</b>}
              </td>
              {rule.inputs.map((entry, column) => (
                <td key={table.inputs[column]?.id ?? column} class="value">
                  {entry || "–"}
                </td>
              ))}
              {rule.outputs.map((entry, column) => (
                <td key={table.outputs[column]?.id ?? column} class="value output">
                  {entry}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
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
      <h2>What if</h2>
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
            Decide with these
          </button>
          {evaluate.data && (
            <span role="status">
              gives <b class="value">{evaluate.data.output}</b> {evaluate.data.failureMessage}{" "}
              {own && <a href={address(["decisions", own.decisionEvaluationInstanceKey])}>why</a>}
            </span>
          )}
        </div>
        <Failed error={evaluate.error} />
        <p class="quiet">No process hears of it; the history keeps it as a decision of its own.</p>
      </form>
    </section>
  );
}
