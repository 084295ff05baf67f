/** Finds the connectors that no runtime serves. */
import type { Connector } from "../api/schema.ts";
import type { InstancePage } from "../api/types.ts";

export type { Connector };

/** The distinct advice, which names its connector type; with `elements`, only for those. */
export function adviceFor(
  connectors: readonly Connector[],
  elements?: ReadonlySet<string>,
): string[] {
  const unserved = connectors.filter((it) => !it.isServed && (elements?.has(it.elementId) ?? true));
  return [...new Set(unserved.map((it) => it.advice))];
}

/** The elements that wait for a job or a message. Subscriptions add boundary events and event sub-processes. */
export function waitingElements({ waitStates, messageSubscriptions }: InstancePage): Set<string> {
  const waits = waitStates.items.filter((it) =>
    ["JOB", "MESSAGE"].includes(it.details.waitStateType),
  );
  const open = messageSubscriptions.items.filter((it) =>
    ["CREATED", "MIGRATED"].includes(it.messageSubscriptionState),
  );
  return new Set([...waits, ...open].map((it) => it.elementId));
}
