/** The audit log's filter: its URL parameters, and the search that they stand for. */
import { parameter, timeRange } from "../api/parameters.ts";

export interface AuditField {
  /** The URL parameter, and the filter property of the API. */
  name: string;
  title: string;
  options?: readonly string[];
  isPerson?: boolean;
}

export const AUDIT_FIELDS: readonly AuditField[] = [
  { name: "actorId", title: "Actor", isPerson: true },
  { name: "action", title: "Action" },
  {
    name: "category",
    title: "Category",
    options: ["ADMIN", "DEPLOYED_RESOURCES", "USER_TASKS"],
  },
  {
    name: "operationType",
    title: "Operation",
    options: [
      "ASSIGN",
      "CANCEL",
      "COMPLETE",
      "CREATE",
      "DELETE",
      "EVALUATE",
      "MIGRATE",
      "MODIFY",
      "RESOLVE",
      "RESUME",
      "SUSPEND",
      "UNASSIGN",
      "UPDATE",
    ],
  },
  {
    name: "entityType",
    title: "Entity type",
    options: [
      "AUTHORIZATION",
      "BATCH",
      "CLIENT",
      "DECISION",
      "GROUP",
      "INCIDENT",
      "JOB",
      "MAPPING_RULE",
      "PROCESS_INSTANCE",
      "RESOURCE",
      "ROLE",
      "TENANT",
      "USER",
      "USER_TASK",
      "VARIABLE",
    ],
  },
  { name: "entityKey", title: "Entity key" },
  { name: "result", title: "Result", options: ["SUCCESS", "FAIL"] },
];

export function auditSearch(query: URLSearchParams): { filter: object; sort: object } {
  return {
    filter: {
      ...Object.fromEntries(AUDIT_FIELDS.map(({ name }) => [name, parameter(query, name)])),
      tenantId: parameter(query, "tenant"),
      timestamp: timeRange(query),
    },
    sort: [{ field: "timestamp", order: query.get("sort") === "time" ? "ASC" : "DESC" }],
  };
}
