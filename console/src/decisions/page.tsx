/** One decision that was made: the graph, the table with the rules that matched, and "what if". */

import { useQuery } from "@tanstack/preact-query";
import { useAccess } from "../access/context.ts";
import { PageLink } from "../access/link.tsx";
import { TenantLabel } from "../access/tenants.tsx";
import { address, go } from "../address.ts";
import { findAll } from "../api/paging.ts";
import type { DecisionTrace } from "../api/types.ts";
import { Failed, LoadingOrFailed, Time } from "../parts/small.tsx";
import { State } from "../parts/state.tsx";
import { Warnings } from "../parts/warnings.tsx";
import { NO_KEY } from "./evaluations.tsx";
import { Graph } from "./graph.tsx";
import { hasGraph } from "./graph-source.ts";
import { Logic } from "./logic.tsx";
import { readTrace, useDecisionFile } from "./queries.ts";
import { WhatIf } from "./what-if.tsx";
import "./decisions.css";

export function DecisionPage({ decision }: { decision: string }) {
  const trace = useQuery({
    queryKey: ["decision", decision],
    queryFn: ({ signal }) => readTrace(decision, signal),
  });
  if (!trace.data) return <LoadingOrFailed error={trace.error} />;
  return <Shown trace={trace.data} />;
}

/** All decisions that were evaluated together with this one. */
function useEvaluated({ decisionEvaluationKey }: DecisionTrace) {
  return useQuery({
    queryKey: ["evaluation", decisionEvaluationKey],
    queryFn: ({ signal }) => findAll("decision-instances", { decisionEvaluationKey }, { signal }),
  });
}

function Shown({ trace }: { trace: DecisionTrace }) {
  const access = useAccess();
  const file = useDecisionFile(trace.decisionDefinitionKey, trace.decisionDefinitionId);
  const evaluated = useEvaluated(trace);
  const others = evaluated.data ?? [];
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
      <Warnings warnings={trace.warnings ?? []} />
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
      {access.can("DECISION_DEFINITION:CREATE_DECISION_INSTANCE", trace.decisionDefinitionId) &&
        !file.isLoading &&
        !evaluated.isLoading && (
          <WhatIf
            evaluated={others}
            decisions={file.data?.decisions ?? new Map()}
            key={trace.decisionEvaluationInstanceKey}
            trace={trace}
          />
        )}
    </>
  );
}
