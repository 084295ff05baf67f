/** The first values of a task's form, which tell its row from those of the same element. */
import { type QueryClient, useQuery, useQueryClient } from "@tanstack/preact-query";
import { useEffect, useRef, useState } from "preact/hooks";
import { post } from "../api/client.ts";
import type { Found, Variable } from "../api/types.ts";
import { object } from "../json.ts";
import { readSchema, type Task } from "./ask.ts";
import { type Binding, bindingsOf, isSingleField, labelOf } from "./form-schema.ts";
import { readJobSchema } from "./jobs.ts";
import { jsonReader } from "./paths.ts";
import { isEmptyJson, valueText } from "./value-text.ts";

const FIELDS_READ = 20;
const VALUES_SHOWN = 3;
const CHARS_MAX = 40;
const STALE_MS = 60_000;
const SHORT_FIELDS = ["textfield", "textarea", "number", "select", "radio", "datetime"];

/** A field that is always visible, and has a short value under a fixed label. */
function isSuitable(binding: Binding): boolean {
  const { component, ancestors } = binding;
  return (
    isSingleField(binding) &&
    SHORT_FIELDS.includes(component.type ?? "") &&
    !/^$|^=|\{\{/.test(labelOf(component)) &&
    ![component, ...ancestors].some((it) => it.conditional?.hide)
  );
}

/** The rows of one element share the request. */
const fieldsOf = (client: QueryClient, task: Task): Promise<Binding[]> =>
  client.fetchQuery({
    queryKey: ["summary-fields", task.processDefinitionKey, task.formKey],
    queryFn: async ({ signal }) => {
      const schema = await (task.isJob
        ? readJobSchema(task, signal)
        : readSchema(task.userTaskKey, signal));
      return bindingsOf(JSON.parse(schema ?? "{}"))
        .filter(isSuitable)
        .slice(0, FIELDS_READ);
    },
    staleTime: Number.POSITIVE_INFINITY,
  });

async function summarize(task: Task, fields: Binding[], signal: AbortSignal): Promise<string> {
  if (fields.length === 0) return "";
  const name = { $in: [...new Set(fields.map((it) => it.path[0]))] };
  const scopeKey = { $in: [task.processInstanceKey, task.elementInstanceKey] };
  const [path, filter] = task.isJob
    ? ["/v2/variables/search", { name, scopeKey }]
    : [`/v2/user-tasks/${task.userTaskKey}/effective-variables/search`, { name }];
  const { items } = await post<Found<Variable>>(path, { filter }, signal);
  const isLocal = (it: Variable) => Number(it.scopeKey !== task.processInstanceKey);
  const variables = items
    .sort((one, other) => isLocal(one) - isLocal(other))
    .map((it) => [it.name, it.isTruncated ? "null" : it.value] as const);
  const read = jsonReader(object(variables));
  return fields
    .flatMap(({ component, path }) => {
      const json = read(path);
      const text = isEmptyJson(json) ? "" : valueText(json, component);
      const isShown = text !== "" && text.length <= CHARS_MAX && text !== task.businessId;
      return isShown ? `${labelOf(component).replace(/[\s:]+$/, "")}: ${text}` : [];
    })
    .slice(0, VALUES_SHOWN)
    .join(" · ");
}

/** It costs a request, so it is read when its row comes into view. */
export function TaskSummary({ task }: { task: Task }) {
  const client = useQueryClient();
  const line = useRef<HTMLSpanElement>(null);
  const [wasSeen, setWasSeen] = useState(false);
  useEffect(() => {
    const observer = new IntersectionObserver((entries) => {
      if (entries.some((it) => it.isIntersecting)) setWasSeen(true);
    });
    if (line.current) observer.observe(line.current);
    return () => observer.disconnect();
  }, []);
  const hasForm = task.formKey !== null;
  const { data, isError } = useQuery({
    queryKey: ["task-summary", task.userTaskKey, task.completionDate],
    queryFn: async ({ signal }) => summarize(task, await fieldsOf(client, task), signal),
    enabled: wasSeen && hasForm,
    staleTime: STALE_MS,
  });
  // The row's first line has the business id, or else the process.
  const fallback = task.businessId
    ? task.processName || task.processDefinitionId
    : `Task ${task.userTaskKey}`;
  return (
    <span class="task-values" ref={line}>
      {isError
        ? "Its values cannot be read."
        : hasForm && data === undefined
          ? "…"
          : data || fallback}
    </span>
  );
}
