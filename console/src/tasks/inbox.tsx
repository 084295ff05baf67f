/** The inbox: a list of user tasks, and the one that is worked on. */

import { useQueryClient } from "@tanstack/preact-query";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { address, changed, go, here, usePlace } from "../address.ts";
import { useLive } from "../api/live.ts";
import { refresh } from "../api/slow.ts";
import { inboxPrefix } from "../draft-keys.ts";
import { Saved } from "../instances/saving.tsx";
import { Csv } from "../parts/csv.tsx";
import { Nothing } from "../parts/small.tsx";
import type { Task } from "./ask.ts";
import { Drafts } from "./drafts.ts";
import { canSearch, LISTS, listsOf, readFilter, taskSearch } from "./filter.ts";
import { TaskFilters } from "./filters.tsx";
import { focusRow, useInboxKeys } from "./keyboard.ts";
import { TaskList, useTaskList } from "./list.tsx";
import { canWorkOn, nextTask } from "./next.ts";
import { removeEndedDrafts } from "./prune.ts";
import { StartProcess } from "./start-process.tsx";
import { OneTask } from "./task.tsx";
import { useChosenName } from "./user.ts";
import "./tasks.css";

/** The address of a task, or of the list alone, with the current filter. */
const link = (task?: Task): string =>
  address(task ? ["tasks", task.userTaskKey] : ["tasks"], {
    ...Object.fromEntries(here().query),
    kind: task?.isJob ? "job" : "",
  });

/** The result of the last action. It is shown for as long as the page that followed it. */
interface Notice {
  text: string;
  path: string;
}

export function Inbox({ task }: { task?: string }) {
  const client = useQueryClient();
  const { path, query } = usePlace();
  const access = useAccess();
  const { user } = access.session;
  const [chosenName, setChosenName] = useChosenName();
  const me = user?.id ?? chosenName;
  const prefix = inboxPrefix(user, chosenName);
  const drafts = useMemo(() => new Drafts(prefix), [prefix]);
  const readsInstances = access.can("PROCESS_DEFINITION:READ_PROCESS_INSTANCE");
  const filter = readFilter(query, { me, myGroups: access.groups, readsInstances });
  const list = useTaskList(filter);
  // The stream reports only the processes whose instances the user may read.
  useLive({ pauseMs: 3_000, isPolled: !readsInstances }, () => refresh(client, ["changing"]));
  // A failure keeps the drafts until the next visit; the list reports its cause.
  useEffect(() => void removeEndedDrafts(drafts, access, task).catch(() => undefined), [drafts]);

  const notice = useNotice(path.join("/"));
  const leave = async (text: string) => {
    const before = list.rows;
    const after = await list.reload();
    // The user may have gone elsewhere while a listener or the search ran.
    if (here().path[1] === task) {
      go(link(nextTask(task, before, after, (it) => canWorkOn(it, me, access))));
      scrollTo(0, 0);
    }
    announce(text);
  };
  const step = (by: 1 | -1) => {
    if (task === undefined) return focusRow(by);
    const to = list.rows[list.rows.findIndex((it) => it.userTaskKey === task) + by];
    if (to) go(link(to));
  };
  useInboxKeys({ j: () => step(1), k: () => step(-1) });
  const heading = useRef<HTMLHeadingElement>(null);
  useReturnFocus(task, heading);

  const saved = new URLSearchParams(query);
  saved.delete("kind");
  return (
    <div class={`inbox ${task ? "has-task" : ""}`}>
      <div class="row inbox-tools">
        <h1 ref={heading} tabIndex={-1}>
          Tasks
        </h1>
        <nav class="tabs" aria-label="Lists">
          {listsOf(filter).map((id) => (
            <a
              key={id}
              href={changed({
                list: id === "open" ? "" : id,
                // Open tasks have no completion to sort or filter by.
                ...(filter.sort === "-completionDate" && { sort: "" }),
                completedBy: "",
              })}
              aria-current={id === filter.list ? "true" : undefined}
            >
              {LISTS[id]}
            </a>
          ))}
        </nav>
        <span class="end" />
        <StartProcess
          onStarted={(text) => {
            announce(text);
            client.invalidateQueries({ queryKey: ["changing"] });
          }}
        />
        {!user && (
          <label class="row quiet">
            I am
            <input
              defaultValue={me}
              size={10}
              placeholder="your name"
              onChange={(event) => {
                const name = event.currentTarget.value.trim();
                if (me === "") drafts.moveTo(new Drafts(inboxPrefix(null, name)));
                setChosenName(name);
              }}
            />
          </label>
        )}
      </div>
      <p role="status" class={notice ? "told" : "no-notice"}>
        {notice}
      </p>
      <div class={`tasks ${task ? "open" : ""}`}>
        <div class="task-column">
          <TaskFilters filter={filter}>
            <Saved
              key={prefix}
              page="tasks"
              storageKey={`${prefix}filters`}
              text={saved.toString()}
            />
            {access.canReadTasks && canSearch(filter) && (
              <Csv list="user-tasks" search={taskSearch(filter)} />
            )}
          </TaskFilters>
          <TaskList filter={filter} list={list} open={task} drafts={drafts} link={link} />
        </div>
        {task ? (
          <OneTask
            key={task}
            task={task}
            isJob={query.get("kind") === "job"}
            me={me}
            drafts={drafts}
            back={link()}
            onLeave={leave}
            onNotice={announce}
          />
        ) : (
          <Nothing>Choose a task. Press ? for the keyboard shortcuts.</Nothing>
        )}
      </div>
    </div>
  );
}

// The page remounts on every route change, so state that must survive it is at module level.
let lastNotice: Notice | undefined;
let lastTask: string | undefined;
const notices = new EventTarget();

function announce(text: string): void {
  lastNotice = { text, path: here().path.join("/") };
  notices.dispatchEvent(new Event("change"));
}

/** The text is set after the first render, because screen readers announce only changes of a live region. */
function useNotice(path: string): string {
  const [text, setText] = useState("");
  useEffect(() => {
    const update = () => setText(lastNotice?.path === path ? lastNotice.text : "");
    if (lastNotice?.path !== path) lastNotice = undefined;
    update();
    notices.addEventListener("change", update);
    return () => notices.removeEventListener("change", update);
  }, [path]);
  return text;
}

/** When a task is closed, its row gets the focus, or the page's heading if the row is gone. */
function useReturnFocus(task: string | undefined, heading: { current: HTMLElement | null }): void {
  useEffect(() => {
    if (task === undefined && lastTask !== undefined && document.activeElement === document.body) {
      (document.getElementById(`task-${lastTask}`) ?? heading.current)?.focus();
    }
    lastTask = task;
  }, [task, heading]);
}
