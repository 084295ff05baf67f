/** The outcome of an action, derived from the instance's current state. */
import type { Incident, InstancePage } from "../api/types.ts";
import { many } from "../format.ts";
import { innermostActive } from "../instance/tokens.ts";
import { nameOf } from "../model/elements.ts";
import type { Model } from "../model/model.ts";

export interface Outcome {
  isGood: boolean;
  text: string;
  /** An incident that was raised after the action. */
  incident?: Incident;
}

export const isOpen = (it: Incident): boolean => it.state === "ACTIVE" || it.state === "PENDING";

export const incidentKeys = (page: InstancePage): Set<string> =>
  new Set(page.incidents.items.map((it) => it.incidentKey));

/** What an action did, followed by where the instance stands. `known` holds the incidents from before it. */
export function stateAfter(
  done: string,
  known: ReadonlySet<string>,
  page: InstancePage,
  model: Model | undefined,
): Outcome {
  const open = page.incidents.items.filter(isOpen);
  const raised = open.find((it) => !known.has(it.incidentKey));
  const names = innermostActive(page, model).map((id) => `"${nameOf(model, id)}"`);
  const active = { isGood: true, text: `Active now: ${names.join(", ") || "no element"}.` };
  const state = raised ? newIncident(raised, page) : withOthers(stopped(page) ?? active, open);
  return { ...state, text: `${done} ${state.text}` };
}

/** `known` holds the keys of the incidents that existed before the retry. */
export function outcomeOf(
  retried: Incident,
  known: ReadonlySet<string>,
  page: InstancePage,
): Outcome {
  const open = page.incidents.items.filter(isOpen);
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
  return next
    ? newIncident(next, page)
    : withOthers(stopped(page) ?? progressOf(retried, page), open);
}

function newIncident(incident: Incident, page: InstancePage): Outcome {
  const name = page.elementInstances.items.find(
    (it) => it.elementInstanceKey === incident.elementInstanceKey,
  )?.elementName;
  const where =
    incident.processInstanceKey === page.instance.processInstanceKey
      ? `at "${name ?? incident.elementId}"`
      : "in a called instance";
  return { isGood: false, text: `New incident ${where}: ${incident.errorMessage}`, incident };
}

function withOthers(progress: Outcome, open: readonly Incident[]): Outcome {
  if (open.length === 0) return progress;
  const others = many(open.length, "other incident is", "other incidents are");
  return { isGood: false, text: `${progress.text} ${others} still open.` };
}

/** The outcome for an instance that has ended or is suspended. */
function stopped({ instance: { endDate, state } }: InstancePage): Outcome | undefined {
  if (state === "SUSPENDED") return { isGood: false, text: "The instance is suspended." };
  if (endDate === null) return undefined;
  const isGood = state === "COMPLETED";
  return { isGood, text: isGood ? "The instance has completed." : "The instance was canceled." };
}

function progressOf({ elementInstanceKey }: Incident, page: InstancePage): Outcome {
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
