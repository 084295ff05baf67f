/** Tasks of people: a list, and the one that is worked on. */

import { useQueryClient } from "@tanstack/preact-query";
import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { address, changed, go, here, usePlace } from "../address.ts";
import { useLive } from "../api/live.ts";
import { Csv } from "../parts/csv.tsx";
import { Nothing } from "../parts/small.tsx";
import type { Task } from "./ask.ts";
import { canSearch, LISTS, listsOf, readFilter, taskSearch } from "./filter.ts";
import { TaskFilters } from "./filters.tsx";
import { TaskList, useTaskList } from "./list.tsx";
import { OneTask } from "./task.tsx";
import "./tasks.css";

/** The address of a task, or of the list alone, with the current filter. */
const link = (task?: Task): string =>
  address(task ? ["tasks", task.userTaskKey] : ["tasks"], {
    ...Object.fromEntries(here().query),
    kind: task?.isJob ? "job" : "",
  });

export function TasksPage({ task }: { task?: string }) {
  const client = useQueryClient();
  const { query } = usePlace();
  const access = useAccess();
  const { user } = access.session;
  const [chosenName, setChosenName] = useChosenName();
  const me = user?.id ?? chosenName;
  const filter = readFilter(query, { me, myGroups: access.groups });
  const searches = useTaskList(filter);
  // The stream reports only the processes whose instances the user may read.
  const isPolled = !access.can("PROCESS_DEFINITION:READ_PROCESS_INSTANCE");
  useLive({ pauseMs: 3_000, isPolled }, () => client.invalidateQueries({ queryKey: ["changing"] }));
  const next = async () =>
    go(link((await searches.reload()).find((it) => it.userTaskKey !== task)));
  return (
    <>
      <div class="row">
        <h1>Tasks</h1>
        <nav class="row" aria-label="Lists">
          {listsOf(filter).map((id) => (
            <a
              key={id}
              href={changed({
                list: id === "open" ? "" : id,
                // Open tasks have no completion date to sort by.
                ...(filter.sort === "-completionDate" && { sort: "" }),
              })}
              class="button"
              aria-current={id === filter.list ? "true" : undefined}
            >
              {LISTS[id]}
            </a>
          ))}
        </nav>
        <span class="end" />
        {access.canReadTasks && canSearch(filter) && (
          <Csv list="user-tasks" search={taskSearch(filter)} />
        )}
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
      <TaskFilters filter={filter} />
      <div class={`tasks ${task ? "open" : ""}`}>
        <TaskList filter={filter} searches={searches} open={task} link={link} />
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
