/** User tasks: one of them with its form and variables, and what is done with it. */

import { call, get, post, Raw } from "../api/client.ts";
import { searchAll } from "../api/paging.ts";
import type { FormSchema, UserTask, Variable } from "../api/types.ts";

/** A native or job-based user task. For the latter, `userTaskKey` is the job's key. */
export type Task = Omit<
  UserTask,
  | "creationDate"
  | "processDefinitionVersion"
  | "customHeaders"
  | "rootProcessInstanceKey"
  | "tags"
  | "isSuspended"
> & {
  creationDate: string | null;
  isJob?: boolean;
  isSuspended?: boolean;
};

export const TASK_SEARCH = "/v2/user-tasks/search";
export const JOB_SEARCH = "/v2/job-based-user-tasks/search";

export const namesOf = (task: Task): { name: string; instance: string } => ({
  name: task.name || task.elementId,
  instance: task.businessId || task.processName || task.processDefinitionId,
});

export interface TaskPage {
  task: Task;
  /** The form's schema, as JSON text. */
  form: string | undefined;
  variables: Variable[];
}

export async function readVariables(key: string, signal?: AbortSignal): Promise<Variable[]> {
  const path = `/v2/user-tasks/${key}/effective-variables/search?truncateValues=false`;
  return (await searchAll<Variable>(path, {}, { signal })).items;
}

export const readState = (key: string, signal: AbortSignal): Promise<Task> =>
  get<UserTask>(`/v2/user-tasks/${key}`, signal);

export const readSchema = async (key: string, signal: AbortSignal): Promise<string | undefined> =>
  (await get<FormSchema | undefined>(`/v2/user-tasks/${key}/form`, signal))?.schema;

export async function readTask(key: string, signal: AbortSignal): Promise<TaskPage> {
  const [task, form, variables] = await Promise.all([
    readState(key, signal),
    readSchema(key, signal),
    readVariables(key, signal),
  ]);
  return { task, form, variables };
}

/** Fails if somebody else claimed the task first. */
export const claim = (key: string, assignee: string): Promise<void> =>
  post(`/v2/user-tasks/${key}/assignment`, { assignee, allowOverride: false });

/** Fails if the assignee is no longer the one that the page shows. */
export const assign = (task: Task, assignee: string): Promise<void> =>
  post(`/v2/user-tasks/${task.userTaskKey}/assignment`, {
    assignee,
    expectedAssignee: task.assignee ?? "",
  });

/** Fails if the assignee is no longer the one that the page shows. */
export async function unassign(task: Task): Promise<void> {
  const query = new URLSearchParams({ expectedAssignee: task.assignee ?? "" });
  await call("DELETE", `/v2/user-tasks/${task.userTaskKey}/assignee?${query}`);
}

/** Fails if the assignee is no longer the one that the page shows, or a variable not the expected one. */
export async function complete(task: Task, variables: string, expected?: string): Promise<void> {
  const path = `/v2/${task.isJob ? "jobs" : "user-tasks"}/${task.userTaskKey}/completion`;
  const assignee = task.isJob ? "" : `,"expectedAssignee":${JSON.stringify(task.assignee ?? "")}`;
  const values = expected ? `,"expectedVariables":${expected}` : "";
  await post(path, new Raw(`{"variables":${variables}${assignee}${values}}`));
}
