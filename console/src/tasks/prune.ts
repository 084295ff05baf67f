/** Removes the drafts of tasks that ended elsewhere. */
import type { Access } from "../access/access.ts";
import { searchAll } from "../api/paging.ts";
import type { JobBasedUserTask, UserTask } from "../api/schema.ts";
import { JOB_SEARCH, TASK_SEARCH } from "./ask.ts";
import type { Drafts } from "./drafts.ts";

/** A task that is not found may be out of reach only for a while, so its draft is kept this long. */
const MISSING_MS = 30 * 86_400_000;

const pruned = new Set<string>();

/** Checks each draft once per page load. That of the open task stays, so that its user can copy from it. */
export async function removeEndedDrafts(
  drafts: Drafts,
  access: Access,
  open: string | undefined,
): Promise<void> {
  const keys = drafts.ids().filter((it) => /^\d+$/.test(it) && it !== open && !pruned.has(it));
  const search = async <T>(path: string, field: string, isJob: boolean, canRead: boolean) => {
    const $in = keys.filter((it) => drafts.get(it)?.isJob === isJob);
    if ($in.length === 0 || !canRead) return [];
    return (await searchAll<T>(path, { filter: { [field]: { $in } } })).items;
  };
  const [native, jobs] = await Promise.all([
    search<UserTask>(TASK_SEARCH, "userTaskKey", false, access.canReadTasks),
    search<JobBasedUserTask>(
      JOB_SEARCH,
      "jobKey",
      true,
      access.canProcess("READ_PROCESS_INSTANCE"),
    ),
  ]);
  for (const key of keys) {
    pruned.add(key);
    const task =
      native.find((it) => it.userTaskKey === key) ?? jobs.find((it) => it.jobKey === key);
    const isOld = Date.now() - (drafts.get(key)?.savedAt ?? 0) > MISSING_MS;
    if (task ? task.completionDate !== null : isOld) drafts.remove(key);
  }
}
