/** The URL parameters of the two lists, and the searches that they stand for. */
import type { Search } from "../api/paging.ts";
import { parameter, sortBy, timeRange } from "../api/parameters.ts";
import { escaped } from "../search/condition.ts";

export const TIMER_FILTERS = [
  "tenant",
  "state",
  "process",
  "element",
  "type",
  "instance",
  "from",
  "to",
] as const;

export const MESSAGE_FILTERS = [
  "tenant",
  "name",
  "key",
  "id",
  "business",
  "correlated",
  "from",
  "to",
] as const;

export const EVENT_TYPES = [
  "START_EVENT",
  "CATCH_EVENT",
  "BOUNDARY_EVENT",
  "EVENT_SUB_PROCESS",
  "EVENT_BASED_GATEWAY",
] as const;

export const TIMER_STATES: Readonly<Record<string, object>> = {
  ACTIVE: { isSuspended: false, incidentKey: { $exists: false } },
  SUSPENDED: { isSuspended: true },
  INCIDENT: { incidentKey: { $exists: true } },
};

const BOOLEANS: Readonly<Record<string, boolean>> = { yes: true, no: false };

export const timerSort = (query: URLSearchParams): string => parameter(query, "sort") ?? "dueDate";

export const messageSort = (query: URLSearchParams): string =>
  parameter(query, "sort") ?? "-publicationDate";

/** An unknown state goes to the server, which rejects it. */
export function timerSearch(query: URLSearchParams): Search {
  const state = parameter(query, "state");
  return {
    filter: {
      tenantId: parameter(query, "tenant"),
      ...(state && (TIMER_STATES[state] ?? { state })),
      processDefinitionId: parameter(query, "process"),
      elementId: parameter(query, "element"),
      eventType: parameter(query, "type"),
      processInstanceKey: parameter(query, "instance"),
      dueDate: timeRange(query),
    },
    sort: sortBy(timerSort(query)),
  };
}

export function messageSearch(query: URLSearchParams): Search {
  const [name, correlated] = [parameter(query, "name"), parameter(query, "correlated")];
  return {
    filter: {
      tenantId: parameter(query, "tenant"),
      name: name && { $like: `*${escaped(name)}*` },
      similarCorrelationKey: parameter(query, "key"),
      messageId: parameter(query, "id"),
      businessId: parameter(query, "business"),
      isCorrelated: correlated && (BOOLEANS[correlated] ?? correlated),
      publicationDate: timeRange(query),
    },
    sort: sortBy(messageSort(query)),
  };
}
