/** The FEEL warnings of an instance's elements and decisions. */
import { useQuery } from "@tanstack/preact-query";
import { address, changed } from "../address.ts";
import { findAll, isPartial } from "../api/paging.ts";
import type { DecisionInstance, ElementInstance, InstancePage } from "../api/types.ts";
import { Failed } from "../parts/small.tsx";
import { type Warning, Warnings } from "../parts/warnings.tsx";
import { selecting } from "./selection.ts";

const ofDecision = (decision: DecisionInstance): Warning[] =>
  (decision.warnings ?? []).map((it) => ({
    ...it,
    place: (
      <a href={address(["decisions", decision.decisionEvaluationInstanceKey])}>
        {decision.decisionDefinitionName}
      </a>
    ),
  }));

const ofElement = (element: ElementInstance): Warning[] =>
  (element.warnings ?? []).map((it) => ({
    ...it,
    place: <a href={changed(selecting(element))}>{element.elementName}</a>,
  }));

/** Those of the loaded rows, the oldest first: later ones often follow from it. */
export function InstanceWarnings({ page }: { page: InstancePage }) {
  const warnings = [
    ...(page.instance.warnings ?? []),
    ...page.elementInstances.items.toReversed().flatMap(ofElement),
    ...page.decisions.items.toReversed().flatMap(ofDecision),
  ];
  return <Warnings warnings={warnings} />;
}

/** Those of one element instance, which a long history may not have loaded. */
export function ElementWarnings({ page, of }: { page: InstancePage; of: string }) {
  const filter = { elementInstanceKey: of };
  const isWhole = !isPartial(page.elementInstances) && !isPartial(page.decisions);
  const found = useQuery({
    queryKey: ["changing", "warnings", of],
    queryFn: ({ signal }) =>
      Promise.all([
        findAll("element-instances", filter, { signal }),
        findAll("decision-instances", filter, { signal }),
      ]),
    enabled: !isWhole,
  });
  const [elements, decisions] = found.data ?? [page.elementInstances.items, page.decisions.items];
  const isOwn = (it: { elementInstanceKey: string }) => it.elementInstanceKey === of;
  const warnings = [
    ...(of === page.instance.processInstanceKey ? (page.instance.warnings ?? []) : []),
    ...elements.filter(isOwn).flatMap((it) => it.warnings ?? []),
    ...decisions.filter(isOwn).flatMap(ofDecision),
  ];
  return (
    <>
      <Failed error={found.error} />
      <Warnings warnings={warnings} />
    </>
  );
}
