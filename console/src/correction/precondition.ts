/** The state of a call hierarchy for which a plan is valid. The engine checks it in the command that applies the plan. */
import type { Write } from "./plan.ts";
import type { Replayed } from "./replay.ts";
import type { Variables } from "./scopes.ts";
import type { Visit } from "./trace.ts";

/** Characters of a value that is expected although the plan does not write it. Longer ones would fill the request. */
const UNWRITTEN_MAX = 4_096;

export interface Precondition {
  processInstanceKey: string;
  definitionKey: string | undefined;
  /** The keys of its active element instances. */
  active: string[];
  /** Those whose jobs get new values, so that no worker may have activated them. */
  unactivated: string[];
  /** The values that its scopes see, by scope key. */
  expected: Map<string, Variables>;
  /** The length of its history, if the plan comes from that. */
  steps?: number;
}

/** One for each active process instance. */
export function preconditionsOf(
  { trace, runs }: Replayed,
  writes: Write[],
  waiting: ReadonlySet<Visit>,
): Precondition[] {
  const written = Map.groupBy(writes, (it) => it.scopeKey);
  const active = trace.visits.filter((it) => it.state === "active");
  const instances = Map.groupBy(active, (it) => it.instance.processInstanceKey);
  return [...instances].map(([processInstanceKey, scopes]) => {
    const expected = new Map<string, Variables>();
    for (const scope of scopes) {
      const local = [...runs.actual.local(scope)];
      const values = new Map(local.filter(([, value]) => value.length <= UNWRITTEN_MAX));
      for (const { name } of written.get(scope.key) ?? [])
        values.set(name, runs.actual.visible(scope).get(name) ?? "null");
      if (values.size > 0) expected.set(scope.key, values);
    }
    return {
      processInstanceKey,
      definitionKey: scopes.find((it) => it.key === processInstanceKey)?.process.key,
      active: scopes.map((it) => it.key).filter((it) => it !== processInstanceKey),
      unactivated: scopes.filter((it) => waiting.has(it)).map((it) => it.key),
      expected,
      steps: trace.lengths.get(processInstanceKey) ?? 0,
    };
  });
}
