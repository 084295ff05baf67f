/** A few values of a task, which tell its row from those of the same element. */
import { useQuery } from "@tanstack/preact-query";
import { useEffect, useRef, useState } from "preact/hooks";
import { post } from "../api/client.ts";
import type { Found, Variable } from "../api/types.ts";
import { children } from "../json.ts";
import type { Task } from "./ask.ts";

const VARIABLES_READ = 20;
const VALUES_SHOWN = 3;
const CHARS_MAX = 40;
const STALE_MS = 60_000;

/** Short strings and numbers, the strings first; an object contributes its first one. */
function summaryOf(variables: readonly Pick<Variable, "name" | "value">[]): string {
  const scalar = (name: string, json: string): [string, string][] => {
    if (json[0] === "{")
      return [...children(json)].flatMap(([, it]) => scalar(name, it)).slice(0, 1);
    return /^["\d-]/.test(json) && json !== '""' && json.length <= CHARS_MAX ? [[name, json]] : [];
  };
  const isText = (json: string) => json[0] === '"';
  return variables
    .flatMap(({ name, value }) => (name === "loopCounter" ? [] : scalar(name, value)))
    .sort(([, one], [, other]) => Number(isText(other)) - Number(isText(one)))
    .slice(0, VALUES_SHOWN)
    .map(([name, json]) => (isText(json) ? JSON.parse(json) : `${name} ${json}`))
    .join(" · ");
}

async function read(task: Task, signal: AbortSignal): Promise<string> {
  const page = { limit: VARIABLES_READ };
  const scopeKey = { $in: [task.processInstanceKey, task.elementInstanceKey] };
  const [path, search] = task.isJob
    ? ["/v2/variables/search", { filter: { scopeKey }, page }]
    : [`/v2/user-tasks/${task.userTaskKey}/effective-variables/search`, { page }];
  const { items } = await post<Found<Variable>>(path, search, signal);
  const isLocal = (it: Variable) => Number(it.scopeKey !== task.processInstanceKey);
  return summaryOf(
    items
      .filter((it) => !it.isTruncated && it.value !== JSON.stringify(task.businessId))
      .sort((a, b) => isLocal(b) - isLocal(a)),
  );
}

/** It costs a request, so it is read when its row comes into view. */
export function TaskSummary({ task }: { task: Task }) {
  const line = useRef<HTMLSpanElement>(null);
  const [wasSeen, setWasSeen] = useState(false);
  useEffect(() => {
    const observer = new IntersectionObserver((entries) => {
      if (entries.some((it) => it.isIntersecting)) setWasSeen(true);
    });
    if (line.current) observer.observe(line.current);
    return () => observer.disconnect();
  }, []);
  const { data, isError } = useQuery({
    queryKey: ["task-summary", task.userTaskKey, task.completionDate],
    queryFn: ({ signal }) => read(task, signal),
    enabled: wasSeen,
    staleTime: STALE_MS,
  });
  return (
    <span class="task-values" ref={line}>
      {isError
        ? "Its values cannot be read."
        : data === undefined
          ? "…"
          : data || `Task ${task.userTaskKey}`}
    </span>
  );
}
