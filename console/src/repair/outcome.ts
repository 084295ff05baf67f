/** The outcome of a retry, derived from the instance's current state. */
import type { Incident, InstancePage } from "../api/types.ts";
import { many } from "../format.ts";

export interface Outcome {
  isGood: boolean;
  text: string;
  /** An incident that was raised after the retry. */
  incident?: Incident;
}

/** `known` holds the keys of the incidents that existed before the retry. */
export function outcomeOf(
  retried: Incident,
  known: ReadonlySet<string>,
  page: InstancePage,
): Outcome {
  const open = page.incidents.items.filter((it) => it.state === "ACTIVE" || it.state === "PENDING");
  const raised = open.filter((it) => !known.has(it.incidentKey));
  const again = raised.find((it) => it.elementInstanceKey === retried.elementInstanceKey);
  if (again) {
    const isSame = again.errorMessage === retried.errorMessage;
    const text = isSame ? "The same error again" : `Another error: ${again.errorMessage}`;
    return { isGood: false, text, incident: again };
  }
  if (open.some((it) => it.incidentKey === retried.incidentKey)) {
    return { isGood: false, text: "The incident is still open." };
  }
  const [next] = raised;
  if (next) {
    const name = page.elementInstances.items.find(
      (it) => it.elementInstanceKey === next.elementInstanceKey,
    )?.elementName;
    const where =
      next.processInstanceKey === retried.processInstanceKey
        ? `at "${name ?? next.elementId}"`
        : "in a called instance";
    return { isGood: false, text: `New incident ${where}: ${next.errorMessage}`, incident: next };
  }
  const progress = progressOf(retried, page);
  if (open.length === 0) return progress;
  const others = many(open.length, "other incident is", "other incidents are");
  return { isGood: false, text: `${progress.text} ${others} still open.` };
}

function progressOf({ elementInstanceKey }: Incident, page: InstancePage): Outcome {
  if (page.instance.endDate !== null) {
    const isGood = page.instance.state === "COMPLETED";
    return { isGood, text: isGood ? "The instance has completed." : "The instance was canceled." };
  }
  if (page.instance.state === "SUSPENDED")
    return { isGood: false, text: "The instance is suspended." };
  const active = page.elementInstances.items.filter(
    (it) => it.endDate === null && it.type !== "PROCESS",
  );
  const element = active.find((it) => it.elementInstanceKey === elementInstanceKey);
  if (!element) {
    const names = [...new Set(active.map((it) => `"${it.elementName}"`))].join(", ");
    return { isGood: true, text: `The instance continued to ${names || "the next element"}.` };
  }
  const job = page.jobs.items.find(
    (it) => it.elementInstanceKey === elementInstanceKey && it.endTime === null,
  );
  if (!job || element.type === "USER_TASK")
    return { isGood: true, text: `${element.elementName} is active.` };
  const connected = page.workers[job.type]?.connected;
  const workers = connected === undefined ? "" : ` (${connected} connected)`;
  return {
    isGood: connected !== undefined && connected > 0,
    text: `${element.elementName} waits for a worker of type "${job.type}"${workers}.`,
  };
}
