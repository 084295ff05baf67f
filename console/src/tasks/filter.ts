/** The task list's filter and order: read from the URL, written as searches. */
import { parameter, sortBy } from "../api/parameters.ts";
import { looksLikeCondition, parseCondition, type VariableFilter } from "../search/condition.ts";

export const LISTS = {
  open: "Open",
  mine: "Mine",
  groups: "My groups",
  free: "Unassigned",
  done: "Completed",
} as const;
export type List = keyof typeof LISTS;

/** By the URL's `sort`: a field of the API, with `-` for descending order. */
export const SORTS: ReadonlyMap<string, string> = new Map([
  ["-priority", "Highest priority"],
  ["priority", "Lowest priority"],
  ["-creationDate", "Newest"],
  ["creationDate", "Oldest"],
  ["dueDate", "Earliest due date"],
  ["-dueDate", "Latest due date"],
  ["followUpDate", "Earliest follow-up date"],
  ["-followUpDate", "Latest follow-up date"],
  ["name", "Name"],
  ["-completionDate", "Last completed"],
]);

export const defaultSort = (list: List): string =>
  list === "done" ? "-completionDate" : "-priority";

/** Each date has two parameters: `dueFrom` (inclusive) and `dueBefore`. */
export const DATES = [
  { field: "creationDate", name: "created", title: "Created" },
  { field: "dueDate", name: "due", title: "Due" },
  { field: "followUpDate", name: "followUp", title: "Follow-up" },
] as const;

export const RANGE_PARAMETERS = [
  "priorityMin",
  "priorityMax",
  ...DATES.flatMap(({ name }) => [`${name}From`, `${name}Before`]),
];

/** The engine's range of priorities, and the priority of a task without one. */
const PRIORITY_MAX = 100;
export const DEFAULT_PRIORITY = 50;

interface Period {
  $gte: string | undefined;
  $lt: string | undefined;
}

export interface Viewer {
  me: string;
  myGroups: readonly string[];
  /** Of all processes. */
  readsInstances: boolean;
}

export interface TaskFilter extends Viewer {
  list: List;
  sort: string;
  tenant: string | undefined;
  process: string | undefined;
  /** The candidate group and the candidate user. */
  group: string | undefined;
  user: string | undefined;
  completedBy: string | undefined;
  /** The search text: words, or one condition on a variable. */
  keywords: string[] | undefined;
  variable: VariableFilter | undefined;
  priority: { $gte: number; $lte: number } | undefined;
  dates: Partial<Record<(typeof DATES)[number]["field"], Period>>;
  /** What is wrong with the URL. Nothing is searched then, because ignoring a filter would widen the list. */
  faults: string[];
}

export function readFilter(query: URLSearchParams, viewer: Viewer): TaskFilter {
  const faults: string[] = [];
  const text = (name: string) => parameter(query, name);
  const list = listsOf(viewer).find((it) => it === text("list")) ?? "open";
  const sort = text("sort") ?? defaultSort(list);
  if (!SORTS.has(sort)) faults.push(`"${sort}" is not a sort order. Choose one under "Sort by".`);

  const [min, max] = [text("priorityMin"), text("priorityMax")];
  for (const bound of [min, max]) {
    if (bound && !(/^\d+$/.test(bound) && Number(bound) <= PRIORITY_MAX)) {
      faults.push(`"${bound}" is not a priority. Enter a whole number from 0 to ${PRIORITY_MAX}.`);
    }
  }
  const priority = { $gte: Number(min ?? 0), $lte: Number(max ?? PRIORITY_MAX) };
  if (min && max && priority.$gte > priority.$lte) {
    faults.push("The minimum priority is above the maximum. Swap them.");
  }

  const dates: TaskFilter["dates"] = {};
  for (const { field, name, title } of DATES) {
    const [$gte, $lt] = [`${name}From`, `${name}Before`].map((it) => instant(text(it), faults));
    if ($gte || $lt) dates[field] = { $gte, $lt };
    if ($gte && $lt && $gte >= $lt) {
      faults.push(`"${title} from" must be earlier than "${title} before".`);
    }
  }

  const q = text("q");
  const variable = q && looksLikeCondition(q) ? parseCondition(q) : undefined;
  if (typeof variable === "string") faults.push(`"${q}" is not a condition: ${variable}.`);
  return {
    ...viewer,
    list,
    sort,
    tenant: text("tenant"),
    process: text("process"),
    group: text("group"),
    user: text("user"),
    completedBy: text("completedBy"),
    keywords: variable ? undefined : q?.split(/\s+/),
    variable: typeof variable === "object" ? variable : undefined,
    priority: min || max ? priority : undefined,
    dates,
    faults,
  };
}

function instant(text: string | undefined, faults: string[]): string | undefined {
  if (text === undefined) return undefined;
  const ms = /^\d{4}-\d\d-\d\d/.test(text) ? Date.parse(text) : Number.NaN;
  if (!Number.isNaN(ms)) return new Date(ms).toISOString();
  faults.push(`"${text}" is not a time. Use the form 2026-01-31T09:00:00Z, or reset the filters.`);
  return undefined;
}

export const listsOf = ({ myGroups }: Viewer): List[] =>
  (Object.keys(LISTS) as List[]).filter((it) => it !== "groups" || myGroups.length > 0);

export const canSearch = ({ faults, list, me }: TaskFilter): boolean =>
  faults.length === 0 && (list !== "mine" || me !== "");

const OPEN = { $in: ["CREATED", "ASSIGNING", "UPDATING", "CREATING", "COMPLETING"] };

/** The search for native user tasks. */
export function taskSearch(filter: TaskFilter) {
  const { list, me, myGroups, group, sort } = filter;
  const tieBreak = sort.endsWith("creationDate") ? [] : [sortBy("creationDate")];
  return {
    filter: {
      state: list === "done" ? "COMPLETED" : OPEN,
      tenantId: filter.tenant,
      processDefinitionId: filter.process,
      candidateGroup: list === "groups" ? { $in: myGroups, $eq: group } : group,
      candidateUser: filter.user,
      completedBy: filter.completedBy,
      // A worker may not read the values that an instance has after its task.
      [list === "done" && !filter.readsInstances ? "keywords" : "fullText"]: filter.keywords,
      processInstanceVariables: filter.variable && [filter.variable],
      priority: filter.priority,
      ...filter.dates,
      ...(list === "mine" && { assignee: me }),
      ...(list === "free" && { assignee: { $exists: false } }),
    },
    sort: [sortBy(sort), ...tieBreak].flat(),
  };
}

/**
 * The date by which the list is split. In ascending order the API puts missing dates first, which would bury the urgent
 * tasks, so tasks without the date are a second search.
 */
export const splitDate = ({ sort, dates }: TaskFilter) =>
  (sort === "dueDate" || sort === "followUpDate") && !dates[sort] ? sort : undefined;

/** The same search for job-based user tasks, which have no priority and fewer states. */
export function jobSearch(filter: TaskFilter) {
  const sort = filter.sort.endsWith("priority") ? "creationDate" : filter.sort;
  const search = taskSearch({ ...filter, sort, priority: undefined });
  const state = filter.list === "done" ? "COMPLETED" : { $in: ["CREATED", "FAILED"] };
  return { ...search, filter: { ...search.filter, state } };
}

export const excludesJobs = ({ priority }: TaskFilter): boolean =>
  priority !== undefined && (priority.$gte > DEFAULT_PRIORITY || priority.$lte < DEFAULT_PRIORITY);
