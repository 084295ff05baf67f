/** The task list: native user tasks, then job-based ones. Each part is a search with its own pages. */
import { useRef } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { usePlace } from "../address.ts";
import { Empty } from "../cluster/health.tsx";
import { count, many } from "../format.ts";
import { MorePages } from "../parts/more.tsx";
import { Failed, Loading, Nothing, Time } from "../parts/small.tsx";
import { type Task, useTasks } from "./ask.ts";
import { DEFAULT_PRIORITY, LISTS, needsHeaders, splitDate, type TaskFilter } from "./filter.ts";
import { FILTER_PARAMETERS } from "./filters.tsx";
import { excludesJobs, jobNotes, jobTasks, useJobs } from "./jobs.ts";
import { useNames } from "./task.tsx";

/** More native tasks than this push the job-based ones out of view. */
const ROWS_IN_VIEW = 8;

export function useTaskList(filter: TaskFilter) {
  const { tasks, undated } = useTasks(filter);
  const jobs = useJobs(filter);
  /** Reads the list again, and returns its tasks in order. */
  const reload = async (): Promise<Task[]> => {
    const [first, second, third] = await Promise.all([
      tasks.isEnabled ? tasks.refetch() : undefined,
      undated.isEnabled ? undated.refetch() : undefined,
      jobs.isEnabled ? jobs.refetch() : undefined,
    ]);
    return [
      first?.data?.items ?? [],
      second?.data?.items ?? [],
      jobTasks(third?.data, filter),
    ].flat();
  };
  return { tasks, undated, jobs, reload };
}

/** A disabled search keeps the rows of the previous filter as a placeholder. */
const current = <T,>(search: { isEnabled: boolean; data: T | undefined }): T | undefined =>
  search.isEnabled ? search.data : undefined;

interface Props {
  filter: TaskFilter;
  searches: ReturnType<typeof useTaskList>;
  /** The key of the open task. */
  open: string | undefined;
  link: (task: Task) => string;
}

export function TaskList({ filter, searches: { tasks, undated, jobs }, open, link }: Props) {
  const { query } = usePlace();
  const jobsHeading = useRef<HTMLHeadingElement>(null);
  const searches = [tasks, undated, jobs].filter((it) => it.isEnabled);
  const rows = current(tasks)?.items ?? [];
  const undatedRows = current(undated)?.items ?? [];
  const jobRows = jobTasks(current(jobs), filter);
  const hasJobs = (current(jobs)?.items.length ?? 0) > 0;
  const hasMoreJobs = hasJobs && jobs.hasNextPage && !excludesJobs(filter);
  const notes = hasJobs ? jobNotes(filter) : [];
  const showsJobs = jobRows.length > 0 || hasMoreJobs || (hasJobs && excludesJobs(filter));
  const isEmpty =
    searches.every((it) => it.isSuccess && !it.isPlaceholderData) &&
    rows.length + undatedRows.length + jobRows.length === 0 &&
    !hasMoreJobs;
  const lines = (them: readonly Task[]) => (
    <ul class="plain">
      {them.map((it) => (
        <li key={it.userTaskKey}>
          <TaskLine it={it} href={link(it)} isOpen={it.userTaskKey === open} sort={filter.sort} />
        </li>
      ))}
    </ul>
  );
  if (filter.faults.length > 0) return <Failed error={new Error(filter.faults.join("\n"))} />;
  return (
    <section
      class="sheet"
      aria-label={LISTS[filter.list]}
      aria-busy={searches.some((it) => it.isLoading || it.isPlaceholderData)}
    >
      <Failed error={searches.find((it) => it.error)?.error} />
      {searches.some((it) => it.isLoading) && <Loading />}
      {showsJobs && rows.length + undatedRows.length > ROWS_IN_VIEW && (
        <p class="padded">
          <button
            type="button"
            onClick={() => jobsHeading.current?.scrollIntoView({ block: "center" })}
          >
            Go to job-based user tasks
          </button>
        </p>
      )}
      {lines(rows)}
      {tasks.isEnabled && <MorePages list={tasks} what="tasks" />}
      {undatedRows.length > 0 && (
        <>
          <h2>Without a {splitDate(filter) === "dueDate" ? "due" : "follow-up"} date</h2>
          {lines(undatedRows)}
          <MorePages list={undated} what="tasks" />
        </>
      )}
      {filter.list === "mine" && filter.me === "" ? (
        <Nothing>Enter your name at the top right.</Nothing>
      ) : (
        isEmpty && (
          <Empty
            what={FILTER_PARAMETERS.some((it) => query.has(it)) ? "matching tasks" : "tasks"}
          />
        )
      )}
      {showsJobs && (
        <>
          <h2 ref={jobsHeading}>Job-based user tasks</h2>
          {notes.length > 0 && <p class="padded quiet task-notes">{notes.join(" ")}</p>}
          {lines(jobRows)}
          {hasMoreJobs && needsHeaders(filter) && (
            <p class="padded warned">
              Incomplete: {many(jobRows.length, "match", "matches")} among the first{" "}
              {count(jobs.data?.items.length ?? 0)}.
            </p>
          )}
          {hasMoreJobs && (
            <MorePages list={jobs} what={needsHeaders(filter) ? "searched" : "tasks"} />
          )}
        </>
      )}
    </section>
  );
}

interface LineProps {
  it: Task;
  href: string;
  isOpen: boolean;
  sort: string;
}

function TaskLine({ it, href, isOpen, sort }: LineProps) {
  const names = useNames(it);
  const tenant = useAccess().tenantOf(it);
  const isLate =
    it.dueDate !== null && it.completionDate === null && Date.parse(it.dueDate) < Date.now();
  const candidates = [...it.candidateGroups, ...it.candidateUsers].join(", ");
  const date = (title: string, at: string | null, style = "") =>
    at && (
      <span class={style}>
        {title} <Time at={at} />
      </span>
    );
  return (
    <a href={href} class="task" aria-current={isOpen ? "true" : undefined}>
      <b>{names.name}</b>
      <span>{names.instance}</span>
      <span class="quiet task-facts">
        <span>{it.assignee ?? (candidates ? `Unassigned (${candidates})` : "Unassigned")}</span>
        {it.priority !== DEFAULT_PRIORITY && <span>priority {it.priority}</span>}
        {tenant && <span>tenant {tenant}</span>}
        {sort.endsWith("creationDate") && date("created", it.creationDate)}
        {date(isLate ? "overdue:" : "due", it.dueDate, isLate ? "bad" : "")}
        {date("follow-up", it.followUpDate)}
        {date("completed", it.completionDate)}
      </span>
    </a>
  );
}
