/** User tasks: the lists, one of them with its form and variables, and what is done with it. */

import { useQuery } from "@tanstack/preact-query";
import { useAccess } from "../access/context.ts";
import { call, get, post, Raw } from "../api/client.ts";
import { searchAll, usePaged } from "../api/paging.ts";
import type { Job, UserTask, Variable } from "../api/types.ts";
import { canSearch, splitDate, type TaskFilter, taskSearch } from "./filter.ts";
import type { FormSchema } from "./form.tsx";

/** A native or job-based user task. For the latter, `userTaskKey` is the job's key. */
export type Task = Omit<
  UserTask,
  | "creationDate"
  | "state"
  | "processDefinitionVersion"
  | "customHeaders"
  | "rootProcessInstanceKey"
  | "tags"
> & {
  state: UserTask["state"] | Job["state"];
  creationDate: string | null;
  isJob?: boolean;
};

/** The native tasks. `undated` is enabled only while the list is split; see `splitDate`. */
export function useTasks(filter: TaskFilter) {
  const enabled = useAccess().canReadTasks && canSearch(filter);
  const search = taskSearch(filter);
  const date = splitDate(filter);
  const having = ($exists: boolean) =>
    date ? { ...search, filter: { ...search.filter, [date]: { $exists } } } : search;
  const path = "/v2/user-tasks/search";
  return {
    tasks: usePaged<Task>(["changing", "tasks"], path, having(true), { enabled }),
    undated: usePaged<Task>(["changing", "undated-tasks"], path, date ? having(false) : {}, {
      enabled: enabled && date !== undefined,
    }),
  };
}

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

export async function readTask(key: string, signal: AbortSignal): Promise<TaskPage> {
  const path = `/v2/user-tasks/${key}`;
  const [task, form, variables] = await Promise.all([
    get<UserTask>(path, signal),
    get<FormSchema | undefined>(`${path}/form`, signal),
    readVariables(key, signal),
  ]);
  return { task, form: form?.schema, variables };
}

export function useTask(key: string, read: typeof readTask) {
  return useQuery({
    queryKey: ["task", key],
    queryFn: ({ signal }) => read(key, signal),
    // A field that somebody types into is not touched by what happens elsewhere.
    refetchOnWindowFocus: false,
    staleTime: Number.POSITIVE_INFINITY,
    gcTime: 0,
  });
}

/** Fails if somebody else claimed the task first. */
export const claim = (key: string, assignee: string): Promise<void> =>
  post(`/v2/user-tasks/${key}/assignment`, { assignee, allowOverride: false });

/** Fails if the assignee is no longer the one that the page shows. */
export async function unassign(task: Task): Promise<void> {
  const query = new URLSearchParams({ expectedAssignee: task.assignee ?? "" });
  await call("DELETE", `/v2/user-tasks/${task.userTaskKey}/assignee?${query}`);
}

/** Fails if the assignee is no longer the one that the page shows. */
export async function complete(task: Task, variables: string): Promise<void> {
  const path = `/v2/${task.isJob ? "jobs" : "user-tasks"}/${task.userTaskKey}/completion`;
  const expected = task.isJob ? "" : `,"expectedAssignee":${JSON.stringify(task.assignee ?? "")}`;
  await post(path, new Raw(`{"variables":${variables}${expected}}`));
}
