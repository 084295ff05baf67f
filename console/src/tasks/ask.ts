/** User tasks: the lists, one of them with its form and variables, and what is done with it. */

import { useQuery } from "@tanstack/preact-query";
import { useAccess } from "../access/context.ts";
import { call, get, post, Raw } from "../api/client.ts";
import { searchAll, usePaged } from "../api/paging.ts";
import type { UserTask, Variable } from "../api/types.ts";
import type { FormSchema } from "./form.tsx";

export const LISTS = {
  open: "Open",
  mine: "Mine",
  groups: "My groups",
  free: "Unassigned",
  done: "Completed",
} as const;
export type List = keyof typeof LISTS;

const OPEN = { $in: ["CREATED", "ASSIGNING", "UPDATING", "CREATING", "COMPLETING"] };

/** A native or job-based user task. For the latter, `userTaskKey` is the job's key. */
export type Task = Omit<
  UserTask,
  "creationDate" | "followUpDate" | "processDefinitionVersion" | "customHeaders"
> & { isJob?: boolean };

export interface TaskFilter {
  list: List;
  /** The user's name and groups. */
  me: string;
  myGroups: readonly string[];
  /** A candidate group; empty for all. */
  group: string;
  tenant: string | undefined;
}

export function listFilter({
  list,
  me,
  myGroups,
  group,
  tenant,
}: TaskFilter): Record<string, unknown> {
  const common = { ...(group && { candidateGroup: group }), ...(tenant && { tenantId: tenant }) };
  switch (list) {
    case "open":
      return { state: OPEN, ...common };
    case "mine":
      return { state: OPEN, assignee: me, ...common };
    case "groups":
      return {
        state: OPEN,
        ...common,
        candidateGroup: { $in: myGroups, ...(group && { $eq: group }) },
      };
    case "free":
      return { state: OPEN, assignee: { $exists: false }, ...common };
    case "done":
      return { state: "COMPLETED", ...common };
  }
}

export function useTasks(filter: TaskFilter) {
  const { list, me } = filter;
  const sort =
    list === "done"
      ? [{ field: "completionDate", order: "DESC" }]
      : [
          { field: "priority", order: "DESC" },
          { field: "creationDate", order: "ASC" },
        ];
  return usePaged<Task>(
    ["changing", "tasks"],
    "/v2/user-tasks/search",
    { filter: listFilter(filter), sort },
    { enabled: useAccess().canReadTasks && (list !== "mine" || me !== "") },
  );
}

export interface TaskPage {
  task: Task;
  /** The form's schema, as JSON text. */
  form: string | undefined;
  variables: Variable[];
}

export async function readTask(key: string, signal: AbortSignal): Promise<TaskPage> {
  const path = `/v2/user-tasks/${key}`;
  const [task, form, variables] = await Promise.all([
    get<UserTask>(path, signal),
    get<FormSchema | undefined>(`${path}/form`, signal),
    searchAll<Variable>(`${path}/effective-variables/search?truncateValues=false`, {}, { signal }),
  ]);
  return { task, form: form?.schema, variables: variables.items };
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

export async function unassign(task: Task): Promise<void> {
  await checkAssignee(task);
  await call("DELETE", `/v2/user-tasks/${task.userTaskKey}/assignee`);
}

export async function complete(task: Task, variables: string): Promise<void> {
  if (!task.isJob) await checkAssignee(task);
  const path = `/v2/${task.isJob ? "jobs" : "user-tasks"}/${task.userTaskKey}/completion`;
  await post(path, new Raw(`{"variables":${variables}}`));
}

/** The API lets anyone complete or unassign a task, so a stale page must not. */
async function checkAssignee(shown: Task): Promise<void> {
  const { assignee } = await get<UserTask>(`/v2/user-tasks/${shown.userTaskKey}`);
  if (assignee !== null && assignee !== shown.assignee) {
    throw new Error(`${assignee} has claimed this task in the meantime.`);
  }
}
