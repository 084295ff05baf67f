/** The open task. Its state is followed, but its variables stay those that the user saw. */
import { useQuery, useQueryClient } from "@tanstack/preact-query";
import { useRef } from "preact/hooks";
import { Refusal } from "../api/client.ts";
import { readState, readTask, type TaskPage } from "./ask.ts";
import { readJobState, readJobTask } from "./jobs.ts";

/** The change stream does not report to a task worker. Each poll reads one row by its key. */
const POLL_MS = 1_500;

/** The task was deleted, or the user may no longer read it. */
const isGone = (error: unknown): boolean =>
  error instanceof Refusal && (error.status === 403 || error.status === 404);

export function useTask(key: string, isJob: boolean) {
  const client = useQueryClient();
  const queryKey = ["task", key];
  const needsVariables = useRef(false);
  const query = useQuery({
    queryKey,
    queryFn: async ({ signal }): Promise<TaskPage> => {
      const shown = client.getQueryData<TaskPage>(queryKey);
      if (shown && !needsVariables.current) {
        const task = await (isJob ? readJobState : readState)(key, signal);
        if (task.completionDate === shown.task.completionDate) return { ...shown, task };
      }
      const page = await (isJob ? readJobTask : readTask)(key, signal);
      needsVariables.current = false;
      return page;
    },
    refetchInterval: ({ state }) =>
      state.data?.task.completionDate === null && !isGone(state.error) && POLL_MS,
    staleTime: 0,
    gcTime: 0,
  });
  return {
    page: query.data,
    error: query.error,
    isGone: isGone(query.error),
    /** Reads the variables again too. */
    reload: () => {
      needsVariables.current = true;
      return query.refetch();
    },
  };
}
