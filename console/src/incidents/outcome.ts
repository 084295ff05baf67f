/** The outcome of retrying incidents, derived from the current state. */
import { denialText } from "../access/denial.ts";
import type { Incident } from "../api/types.ts";
import type { Attempts, State } from "./retry.ts";

export type Kind =
  | "resolved"
  /** Resolved, but no worker has completed the job yet. */
  | "pending"
  /** Resolved, but the step runs only when the instance is resumed. */
  | "suspended"
  /** Resolved by somebody else, or by the end of its instance. */
  | "gone"
  | "failedAgain"
  | "stillActive"
  | "skipped"
  /** Not one of the retried incidents: raised afterwards at another element. */
  | "raised";

export interface Outcome {
  kind: Kind;
  /** The incident to link to: the new one if there is one. */
  incident: Incident;
  reason: string;
}

/** Incidents of start events have no element instance. */
const locationOf = (it: Incident): string =>
  Number(it.elementInstanceKey) > 0
    ? it.elementInstanceKey
    : `${it.processDefinitionKey} ${it.elementId}`;

export function outcomesOf(
  incidents: readonly Incident[],
  { known, errors }: Attempts,
  { active, jobs, suspended }: State,
): Outcome[] {
  const activeKeys = new Set(active.map((it) => it.incidentKey));
  const raised = new Map<string, Incident[]>();
  for (const it of active.filter(({ incidentKey }) => !known.has(incidentKey)))
    raised.set(locationOf(it), [...(raised.get(locationOf(it)) ?? []), it]);
  const outcomeOf = (incident: Incident): Outcome => {
    const error = errors.get(incident.incidentKey);
    if (activeKeys.has(incident.incidentKey)) {
      if (error === undefined) return { kind: "skipped", incident, reason: "" };
      return { kind: "stillActive", incident, reason: denialText(error?.message ?? "") };
    }
    const again = raised.get(locationOf(incident))?.pop();
    if (again) return { kind: "failedAgain", incident: again, reason: again.errorMessage };
    if (error !== null) return { kind: "gone", incident, reason: "" };
    if (suspended.has(incident.processInstanceKey))
      return { kind: "suspended", incident, reason: "" };
    const job = jobs.get(incident.jobKey ?? "");
    if (job?.endTime === null) return { kind: "pending", incident, reason: `Job type ${job.type}` };
    return { kind: "resolved", incident, reason: "" };
  };
  const retried = incidents.map(outcomeOf);
  const others = [...raised.values()].flat();
  return [
    ...retried,
    ...others.map((it): Outcome => ({ kind: "raised", incident: it, reason: it.errorMessage })),
  ];
}
