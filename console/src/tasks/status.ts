/** The state of a task, and the rejection of a command on it, in plain sentences. */
import { Refusal } from "../api/client.ts";
import { moment } from "../format.ts";
import type { Task } from "./ask.ts";

export const isOpen = (task: Task): boolean =>
  task.completionDate === null && !["CANCELED", "CANCELING", "FAILED"].includes(task.state);

const BUSY: Partial<Record<Task["state"], string>> = {
  CREATING: "This task is still being prepared.",
  ASSIGNING: "This task is being assigned.",
  UPDATING: "This task is being updated.",
  COMPLETING: "This task is being completed.",
};

/** Why this user cannot complete the task now. `person` is the label of whoever completed it, or else has it. */
export function obstacle(task: Task, me: string, person: string): string | undefined {
  const { state, assignee, completedBy, completionDate } = task;
  const when = completionDate === null ? "" : ` at ${moment(completionDate)}`;
  if (state === "COMPLETED") {
    if (!completedBy) return `This task was completed${when}.`;
    return `${completedBy === me ? "You" : person} completed this task${when}.`;
  }
  if (state === "FAILED") return "This task has failed. An operator has to retry it.";
  if (!isOpen(task)) return `This task was canceled${when}, and is no longer needed.`;
  if (!task.isJob && assignee !== null && assignee !== me)
    return `${person} has this task, so you cannot complete it.`;
  if (task.isSuspended) return "This task is on hold, because its process is suspended.";
  return BUSY[state];
}

const REJECTIONS: readonly [pattern: RegExp, sentence: string][] = [
  [/assignee has changed/, "The task was not changed, because its assignee has changed."],
  [/already been assigned/, "Somebody else claimed this task first."],
  [/is suspended/, "The task was not changed, because its process is suspended."],
  [/is in state/, "The task was not changed, because it is busy or has ended."],
  [/differ from expectedVariables/, "Nothing was saved: the values keep changing. Try again."],
];

/** Without the error code. An unknown rejection keeps the server's message. */
export function plainError(error: Error | null): Error | null {
  if (!(error instanceof Refusal) || error.status === 401 || error.status === 403) return error;
  // A failed upload has a sentence for its title.
  if (/[a-z]/.test(error.title)) return error;
  if (error.status === 404) return new Error("This task is no longer open.");
  const [, reason] = /denied it\. Reason to deny: '(.*)'/s.exec(error.message) ?? [];
  if (reason !== undefined) return new Error(`This was denied${reason ? `: ${reason}` : "."}`);
  return new Error(REJECTIONS.find(([it]) => it.test(error.message))?.[1] ?? error.message);
}
