/** The filter of the list of instances: as it stands in the address, and as the API takes it. */
import type { Query } from "../address.ts";
import { parseCondition } from "../search/condition.ts";

export const STATES = {
  running: "running",
  incident: "with incidents",
  suspended: "suspended",
  completed: "completed",
  canceled: "canceled",
  all: "in any state",
} as const;

export type State = keyof typeof STATES;

export interface Filter {
  tenant: string;
  process: string;
  version: string;
  state: State;
  element: string;
  /** Conditions on variables: `total = 30`. */
  where: readonly string[];
  business: string;
  /** Hash of an incident's message, as statistics of errors name it. */
  error: string;
  /** The `causeHashCode` of a group of incidents. */
  cause: string;
  /** Began at or after this day, and before that one. */
  from: string;
  to: string;
  /** Instance that called them. */
  parent: string;
  sort: string;
}

const isState = (text: string): text is State => Object.hasOwn(STATES, text);

export function readFilter(query: URLSearchParams): Filter {
  const text = (name: string) => query.get(name)?.trim() ?? "";
  const state = text("state");
  return {
    tenant: text("tenant"),
    process: text("process"),
    version: text("version"),
    state: isState(state) ? state : "running",
    element: text("element"),
    where: query.getAll("where").filter((one) => one.trim() !== ""),
    business: text("business"),
    error: text("error"),
    cause: text("cause"),
    from: text("from"),
    to: text("to"),
    parent: text("parent"),
    sort: text("sort") || "-started",
  };
}

/** The same as parameters of an address; what is usual is left out. */
export function writeFilter(filter: Filter): Query {
  const { state, sort, ...rest } = filter;
  return {
    ...rest,
    state: state === "running" ? "" : state,
    sort: sort === "-started" ? "" : sort,
  };
}

/** Names in the address, and fields of the API. */
const SORTS: Record<string, string> = {
  business: "businessId",
  process: "processDefinitionName",
  version: "processDefinitionVersion",
  started: "startDate",
  ended: "endDate",
  key: "processInstanceKey",
};

/** What keeps a filter from being sent, said to whoever typed it. */
export function faults(filter: Filter): string[] {
  const faults = filter.where.flatMap((one) => {
    const read = parseCondition(one);
    return typeof read === "string" ? [`"${one}" is no condition: ${read}`] : [];
  });
  for (const hash of [filter.error, filter.cause]) {
    if (!/^(-?\d+)?$/.test(hash)) faults.push(`"${hash}" is no hash of an error`);
  }
  if (filter.version !== "" && !/^\d+$/.test(filter.version))
    faults.push(`"${filter.version}" is no version`);
  for (const day of [filter.from, filter.to]) {
    if (day !== "" && Number.isNaN(Date.parse(day)))
      faults.push(`"${day}" is no date: write 2026-01-31`);
  }
  return faults;
}

/** The filter as `POST /v2/process-instances/search` takes it. */
export function apiFilter(filter: Filter): Record<string, unknown> {
  const wanted: Record<string, unknown> = { ...stateFilter(filter) };
  if (filter.tenant) wanted.tenantId = filter.tenant;
  if (filter.process) wanted.processDefinitionId = filter.process;
  if (filter.version) wanted.processDefinitionVersion = Number(filter.version);
  if (filter.business) {
    wanted.businessId = /[*?]/.test(filter.business) ? { $like: filter.business } : filter.business;
  }
  if (filter.error) wanted.incidentErrorHashCode = Number(filter.error);
  if (filter.cause) wanted.incidentCauseHashCode = Number(filter.cause);
  if (filter.parent) wanted.parentProcessInstanceKey = filter.parent;
  // The server rejects one that is not understood: left out, it would widen the search.
  if (filter.where.length > 0) wanted.variables = filter.where.map(parseCondition);
  const started = {
    ...(filter.from && { $gte: new Date(filter.from).toISOString() }),
    ...(filter.to && { $lt: new Date(filter.to).toISOString() }),
  };
  if (Object.keys(started).length > 0) wanted.startDate = started;
  return wanted;
}

function stateFilter({ state, element }: Filter): Record<string, unknown> {
  // An element that is asked for beside what runs is one that the instance stands at.
  const at = (details: object) => (element === "" ? {} : { elementId: element, ...details });
  const running = { $in: ["ACTIVE", "SUSPENDED"] };
  switch (state) {
    case "running":
      return { state: running, ...at({ elementInstanceState: "ACTIVE" }) };
    case "incident":
      return {
        state: running,
        hasIncident: true,
        ...at({ elementInstanceState: "ACTIVE", hasElementInstanceIncident: true }),
      };
    case "suspended":
      return { state: "SUSPENDED", ...at({ elementInstanceState: "ACTIVE" }) };
    case "completed":
      return { state: "COMPLETED", ...at({}) };
    case "canceled":
      return { state: "TERMINATED", ...at({}) };
    case "all":
      return at({});
  }
}

export function apiSort(sort: string): { field: string; order: string }[] {
  const isDown = sort.startsWith("-");
  const field = SORTS[isDown ? sort.slice(1) : sort] ?? "startDate";
  return [{ field, order: isDown ? "DESC" : "ASC" }];
}
