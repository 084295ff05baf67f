/** The task list: native user tasks, then job-based ones. Each part is a search with its own pages. */

import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { usePlace } from "../address.ts";
import { usePaged } from "../api/paging.ts";
import type { JobBasedUserTask } from "../api/schema.ts";
import { Empty } from "../cluster/health.tsx";
import { draftChanges } from "../draft-store.ts";
import { MorePages } from "../parts/more.tsx";
import { Button, Failed, Loading, Nothing, Time } from "../parts/small.tsx";
import { PersonName, PersonNames } from "../people/name.tsx";
import { JOB_SEARCH, namesOf, TASK_SEARCH, type Task } from "./ask.ts";
import type { Drafts } from "./drafts.ts";
import {
  canSearch,
  DEFAULT_PRIORITY,
  excludesJobs,
  jobSearch,
  LISTS,
  splitDate,
  type TaskFilter,
  taskSearch,
} from "./filter.ts";
import { FILTER_PARAMETERS } from "./filters.tsx";
import { taskOf } from "./jobs.ts";
import { focusRow, onRowKey } from "./keyboard.ts";
import { TaskSummary } from "./summary.tsx";

/** More native tasks than this push the job-based ones out of view. */
const ROWS_IN_VIEW = 8;

interface Source<T> {
  path: string;
  search: { filter: object; sort: object };
  enabled: boolean;
  toTask: (row: T) => Task;
}

/** One search. `isUndated` selects the tasks without the date by which the list is split; see `splitDate`. */
function usePart<T>(source: Source<T>, date: string | undefined, isUndated: boolean) {
  const { path, search, toTask } = source;
  const enabled = source.enabled && (!isUndated || date !== undefined);
  const filter = { ...search.filter, ...(date && { [date]: { $exists: !isUndated } }) };
  const key = ["changing", "tasks", String(isUndated)];
  const query = usePaged<T>(key, path, { ...search, filter }, { enabled });
  // A disabled search keeps the rows of the previous filter as a placeholder.
  const rows = (enabled && query.data?.items.map(toTask)) || [];
  const reload = async () => (enabled && (await query.refetch()).data?.items.map(toTask)) || [];
  return { query, rows, reload, isUndated };
}

export function useTaskList(filter: TaskFilter) {
  const access = useAccess();
  const date = splitDate(filter);
  const native: Source<Task> = {
    path: TASK_SEARCH,
    search: taskSearch(filter),
    enabled: access.canReadTasks && canSearch(filter),
    toTask: (it) => it,
  };
  const ofJobs: Source<JobBasedUserTask> = {
    path: JOB_SEARCH,
    search: jobSearch(filter),
    enabled: access.canProcess("READ_PROCESS_INSTANCE") && canSearch(filter),
    toTask: taskOf,
  };
  const tasks = [usePart(native, date, false), usePart(native, date, true)];
  const jobs = [usePart(ofJobs, date, false), usePart(ofJobs, date, true)];
  const shown = excludesJobs(filter) ? tasks : [...tasks, ...jobs];
  return {
    tasks,
    jobs,
    rows: shown.flatMap((it) => it.rows),
    /** Reads the list again, and returns its tasks in order. */
    reload: async () => (await Promise.all(shown.map((it) => it.reload()))).flat(),
  };
}

type List = ReturnType<typeof useTaskList>;

interface Props {
  filter: TaskFilter;
  list: List;
  /** The key of the open task. */
  open: string | undefined;
  drafts: Drafts;
  link: (task: Task) => string;
}

export function TaskList({ filter, list: { tasks, jobs, rows }, open, drafts, link }: Props) {
  const { query } = usePlace();
  const section = useRef<HTMLElement>(null);
  const [focused, setFocused] = useState<string>();
  const drafted = useDrafted(drafts);
  const searches = [...tasks, ...jobs].map((it) => it.query).filter((it) => it.isEnabled);
  const isBusy = searches.some((it) => it.isLoading || it.isPlaceholderData);
  const isEmpty = !isBusy && searches.every((it) => it.isSuccess) && rows.length === 0;
  const firstJob = jobs.flatMap((it) => it.rows)[0];
  const tabStop = [focused, open, rows[0]?.userTaskKey].find((key) =>
    rows.some((it) => it.userTaskKey === key),
  );
  const passFocus = () => {
    if (!isBusy && document.activeElement === section.current) focusRow(1);
  };
  useEffect(passFocus);
  // Only the list scrolls, and only if the open task is outside of it.
  useLayoutEffect(() => {
    const [list, row] = [section.current, document.getElementById(`task-${open}`)];
    if (list && row && row.offsetTop + row.offsetHeight > list.scrollTop + list.clientHeight) {
      list.scrollTop = row.offsetTop - list.clientHeight / 2;
    }
  }, [open, isBusy]);
  const part = ({ query, rows, isUndated }: List["tasks" | "jobs"][number]) =>
    rows.length > 0 && (
      <div key={String(isUndated)}>
        {isUndated && (
          <h2>Without a {splitDate(filter) === "dueDate" ? "due" : "follow-up"} date</h2>
        )}
        <ul class="plain">
          {rows.map((it) => (
            <li key={it.userTaskKey}>
              <a
                id={`task-${it.userTaskKey}`}
                href={link(it)}
                class="task"
                aria-current={it.userTaskKey === open ? "true" : undefined}
                tabIndex={it.userTaskKey === tabStop ? 0 : -1}
                onFocus={() => setFocused(it.userTaskKey)}
                onKeyDown={onRowKey}
                onClick={() =>
                  it.userTaskKey === open && document.getElementById("task-name")?.focus()
                }
              >
                <TaskLine
                  it={it}
                  sort={filter.sort}
                  hasDraft={drafted.includes(it.userTaskKey) && drafts.of(it) !== undefined}
                />
              </a>
            </li>
          ))}
        </ul>
        <MorePages list={query} what="tasks" />
      </div>
    );
  if (filter.faults.length > 0) return <Failed error={new Error(filter.faults.join("\n"))} />;
  return (
    <section
      id="task-list"
      ref={section}
      class="sheet task-list"
      tabIndex={-1}
      aria-label={LISTS[filter.list]}
      aria-busy={isBusy}
      // After the render that the search causes.
      onFocus={() => setTimeout(() => section.current?.ariaBusy === "false" && passFocus())}
    >
      <Failed error={searches.find((it) => it.error)?.error} />
      {searches.some((it) => it.isLoading) && <Loading />}
      {firstJob && rows.findIndex((it) => it.isJob) > ROWS_IN_VIEW && (
        <p class="padded">
          <Button onClick={() => document.getElementById(`task-${firstJob.userTaskKey}`)?.focus()}>
            Go to job-based user tasks
          </Button>
        </p>
      )}
      {tasks.map(part)}
      {filter.list === "mine" && filter.me === "" ? (
        <Nothing>Enter your name under "I am".</Nothing>
      ) : (
        isEmpty && (
          <Empty
            what={FILTER_PARAMETERS.some((it) => query.has(it)) ? "matching tasks" : "tasks"}
          />
        )
      )}
      {firstJob && (
        <div>
          <h2>Job-based user tasks</h2>
          {filter.priority && (
            <p class="padded quiet task-notes">
              They have no priority and count as {DEFAULT_PRIORITY}
              {excludesJobs(filter) && ", so the priority filter hides them"}.
            </p>
          )}
          {!excludesJobs(filter) && jobs.map(part)}
        </div>
      )}
    </section>
  );
}

/** The keys of the tasks with a draft. Typing renders the list again only if they change. */
function useDrafted(drafts: Drafts): string[] {
  const [keys, setKeys] = useState("");
  useEffect(() => {
    const update = () => setKeys(drafts.ids().sort().join());
    update();
    draftChanges.addEventListener("change", update);
    return () => draftChanges.removeEventListener("change", update);
  }, [drafts]);
  return keys.split(",");
}

function Unassigned({ task: { candidateGroups: groups, candidateUsers: users } }: { task: Task }) {
  if (groups.length + users.length === 0) return <span>Unassigned</span>;
  return (
    <span>
      Unassigned ({groups.join(", ")}
      {groups.length > 0 && users.length > 0 && ", "}
      <PersonNames usernames={users} isPlain />)
    </span>
  );
}

function TaskLine({ it, sort, hasDraft }: { it: Task; sort: string; hasDraft: boolean }) {
  const names = namesOf(it);
  const tenant = useAccess().tenantOf(it);
  const isOpen = it.completionDate === null;
  const isLate = isOpen && it.dueDate !== null && Date.parse(it.dueDate) < Date.now();
  const person = it.completedBy ?? it.assignee;
  const date = (title: string, at: string | null, style = "") =>
    at && (
      <span class={style}>
        {title} <Time at={at} />
      </span>
    );
  return (
    <>
      <b>{names.name}</b>
      <span>{names.instance}</span>
      <TaskSummary task={it} />
      <span class="quiet task-facts">
        {hasDraft && isOpen && <span class="warned">Draft</span>}
        {person ? <PersonName username={person} isPlain /> : isOpen && <Unassigned task={it} />}
        {it.priority !== DEFAULT_PRIORITY && <span>priority {it.priority}</span>}
        {tenant && <span>tenant {tenant}</span>}
        {(isOpen || sort.endsWith("creationDate")) && date("created", it.creationDate)}
        {date(isLate ? "overdue:" : "due", it.dueDate, isLate ? "bad" : "")}
        {date("follow-up", it.followUpDate)}
        {date("completed", it.completionDate)}
      </span>
    </>
  );
}
