/** Tasks of people: a list, and the one that is worked on. */

import { useQueryClient } from "@tanstack/preact-query";
import { useId, useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { TenantFilter, useTenantFilter } from "../access/tenants.tsx";
import { address, change, changed, go, usePlace } from "../address.ts";
import { useLive } from "../api/live.ts";
import { Empty } from "../cluster/health.tsx";
import { Csv } from "../parts/csv.tsx";
import { MorePages } from "../parts/more.tsx";
import { Failed, Loading, Nothing, Time } from "../parts/small.tsx";
import { LISTS, type List, listFilter, type Task, useTasks } from "./ask.ts";
import { useJobTasks } from "./jobs.ts";
import { OneTask, useNames } from "./task.tsx";
import "./tasks.css";

/** More native tasks than this push the job-based ones out of view. */
const ROWS_IN_VIEW = 8;

export function TasksPage({ task }: { task?: string }) {
  const client = useQueryClient();
  const { query } = usePlace();
  const access = useAccess();
  const { user } = access.session;
  const lists = Object.entries(LISTS).filter(([id]) => id !== "groups" || access.groups.length > 0);
  const list = (lists.find(([id]) => id === query.get("list"))?.[0] ?? "open") as List;
  const group = query.get("group") ?? "";
  const tenant = useTenantFilter();
  const [chosenName, setChosenName] = useChosenName();
  const me = user?.id ?? chosenName;
  const filter = { list, me, myGroups: access.groups, group, tenant };
  const tasks = useTasks(filter);
  // The stream reports only the processes whose instances the user may read.
  const isPolled = !access.can("PROCESS_DEFINITION:READ_PROCESS_INSTANCE");
  useLive({ pauseMs: 3_000, isPolled }, () => client.invalidateQueries({ queryKey: ["changing"] }));
  const { jobs, isFiltered, tasksOf } = useJobTasks(filter);
  const groupList = useId();
  const needsName = list === "mine" && me === "";
  const rows = needsName ? [] : (tasks.data?.items ?? []);
  const jobRows = tasksOf(jobs.data);
  const link = (it: Task) =>
    address(["tasks", it.userTaskKey], {
      list: list === "open" ? "" : list,
      group,
      tenant,
      kind: it.isJob ? "job" : "",
    });
  const next = async () => {
    const [native, jobBased] = await Promise.all([
      tasks.isEnabled ? tasks.refetch() : undefined,
      jobs.isEnabled ? jobs.refetch() : undefined,
    ]);
    const all = [...(native?.data?.items ?? []), ...tasksOf(jobBased?.data)];
    const following = all.find((it) => it.userTaskKey !== task);
    go(following ? link(following) : address(["tasks"], { list, group, tenant }));
  };
  const lines = (them: readonly Task[]) => (
    <ul class="plain">
      {them.map((it) => (
        <li key={it.userTaskKey}>
          <TaskLine it={it} href={link(it)} isOpen={it.userTaskKey === task} />
        </li>
      ))}
    </ul>
  );
  const isLoaded = [tasks, jobs].every((it) => it.isSuccess || !it.isEnabled);
  const jobsHeading = useRef<HTMLHeadingElement>(null);
  const hasJobs = jobRows.length > 0 || jobs.hasNextPage;
  return (
    <>
      <div class="row">
        <h1>Tasks</h1>
        <nav class="row" aria-label="Lists">
          {lists.map(([id, title]) => (
            <a
              key={id}
              href={changed({ list: id === "open" ? "" : id })}
              class="button"
              aria-current={id === list ? "true" : undefined}
            >
              {title}
            </a>
          ))}
        </nav>
        <label class="row quiet">
          Group
          <input
            value={group}
            list={access.groups.length > 0 ? groupList : undefined}
            size={12}
            placeholder="all"
            onChange={(event) => change({ group: event.currentTarget.value.trim() })}
          />
        </label>
        <datalist id={groupList}>
          {access.groups.map((it) => (
            <option key={it} value={it} />
          ))}
        </datalist>
        <TenantFilter class="row quiet" />
        <span class="end" />
        {access.canReadTasks && <Csv list="user-tasks" search={{ filter: listFilter(filter) }} />}
        {!user && (
          <label class="row quiet">
            I am
            <input
              value={me}
              size={12}
              placeholder="your name"
              onChange={(event) => setChosenName(event.currentTarget.value.trim())}
            />
          </label>
        )}
      </div>
      <Failed error={tasks.error ?? jobs.error} />
      <div class={`tasks ${task ? "open" : ""}`}>
        <section class="sheet" aria-label={LISTS[list]}>
          {tasks.isLoading && <Loading />}
          {hasJobs && rows.length > ROWS_IN_VIEW && (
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
          {!needsName && <MorePages list={tasks} what="tasks" />}
          {hasJobs && <h2 ref={jobsHeading}>Job-based user tasks</h2>}
          {lines(jobRows)}
          <MorePages list={jobs} what={isFiltered ? "searched" : "tasks"} />
          {needsName && <Nothing>Enter your name at the top right.</Nothing>}
          {!needsName && isLoaded && rows.length === 0 && !hasJobs && <Empty what="tasks" />}
        </section>
        {task ? (
          <OneTask
            key={task}
            task={task}
            isJob={query.get("kind") === "job"}
            me={me}
            onDone={next}
          />
        ) : (
          <Nothing>Choose a task.</Nothing>
        )}
      </div>
    </>
  );
}

function TaskLine({ it, href, isOpen }: { it: Task; href: string; isOpen: boolean }) {
  const names = useNames(it);
  const tenant = useAccess().tenantOf(it);
  const isLate =
    it.dueDate !== null && it.completionDate === null && Date.parse(it.dueDate) < Date.now();
  return (
    <a href={href} class="task" aria-current={isOpen ? "true" : undefined}>
      <b>{names.name}</b>
      <span>{names.instance}</span>
      <span class="quiet">
        {it.assignee ?? (it.candidateGroups.join(", ") || "Unassigned")}
        {it.priority > 50 && " · high priority"}
        {tenant && ` · tenant ${tenant}`}
      </span>
      {it.dueDate && (
        <span class={isLate ? "bad" : "quiet"}>
          {isLate ? "overdue: " : "due "}
          <Time at={it.dueDate} />
        </span>
      )}
    </a>
  );
}

/** Without authentication, users choose a name, which the browser stores. */
function useChosenName(): [string, (me: string) => void] {
  const [me, setMe] = useState(() => localStorage.getItem("skep-user") ?? "");
  return [
    me,
    (name) => {
      localStorage.setItem("skep-user", name);
      setMe(name);
    },
  ];
}
