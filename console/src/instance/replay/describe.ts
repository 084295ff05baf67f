/** The frames of a replay in words. */
import { nameOf } from "../../model/elements.ts";
import type { Model } from "../../model/model.ts";
import { elementOf, type Frame } from "./frames.ts";
import type { Step } from "./steps.ts";

const CAUSES: Record<NonNullable<Step["cause"]>, string> = {
  ENGINE: "Continued by the engine",
  CREATION: "Instance created",
  JOB_COMPLETION: "Job completed",
  JOB_FAILURE: "Job failed",
  JOB_ERROR: "Job threw an error",
  USER_TASK_COMPLETION: "User task completed",
  MESSAGE: "Message correlated",
  SIGNAL: "Signal received",
  TIMER: "Timer fired",
  CONDITION: "Condition met",
  VARIABLE_UPDATE: "Variables set",
  INCIDENT_RESOLUTION: "Incident resolved",
  MODIFICATION: "Instance modified",
  MIGRATION: "Instance migrated",
  CANCELLATION: "Instance canceled",
  RESUMPTION: "Instance resumed",
  BATCH_OPERATION: "Batch operation",
};

const EVENTS: Partial<Record<Step["type"], string>> = {
  ELEMENT_COMPLETED: "completed",
  ELEMENT_TERMINATED: "terminated",
  INCIDENT_CREATED: "incident",
  INCIDENT_RESOLVED: "incident resolved",
};

export function titleOf(frame: Frame, model: Model | undefined): string {
  const { first, subject } = frame;
  if (first.type === "GAP") return "State after steps that were not recorded";
  if (!subject) return first.cause ? CAUSES[first.cause] : "Instance started";
  const element = elementOf(frame);
  const name = element ? nameOf(model, element) : "Instance";
  const event = EVENTS[subject.type] ?? (frame.changes.length > 0 && "variables set");
  return event ? `${name}: ${event}` : name;
}

/** The command in whose course a step happened, and its worker. */
export function causeOf({ cause, causeName, worker }: Step): string {
  if (!cause) return "";
  return [
    causeName ? `${CAUSES[cause]}: ${causeName}` : CAUSES[cause],
    worker && `worker ${worker}`,
  ]
    .filter(Boolean)
    .join(", ");
}
