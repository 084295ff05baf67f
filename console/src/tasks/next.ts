/** Which task is opened after one is done. */
import type { Access } from "../access/access.ts";
import type { Task } from "./ask.ts";

export const canComplete = (task: Task, access: Access): boolean =>
  task.isJob
    ? access.canProcess("UPDATE_PROCESS_INSTANCE", task.processDefinitionId)
    : access.canTask("COMPLETE", task);

/** Whether the task waits, is not somebody else's, and may be completed by this user. */
export const canWorkOn = (task: Task, me: string, access: Access): boolean =>
  task.state === "CREATED" &&
  (task.assignee === null || task.assignee === me || (task.isJob === true && me === "")) &&
  canComplete(task, access);

/** The first suitable task below the one that was done, so that skipped tasks stay skipped. It wraps around. */
export function nextTask<T extends { userTaskKey: string }>(
  done: string | undefined,
  before: readonly T[],
  after: readonly T[],
  isSuitable: (task: T) => boolean,
): T | undefined {
  const keys = before.map((it) => it.userTaskKey);
  const at = keys.indexOf(done ?? "");
  const below = new Set(at < 0 ? [] : keys.slice(at + 1));
  const suitable = after.filter((it) => it.userTaskKey !== done && isSuitable(it));
  return suitable.find((it) => below.has(it.userTaskKey)) ?? suitable[0];
}
