/** The audit log's filter: its URL parameters, and the search that they stand for. */

export interface AuditField {
  /** The URL parameter, and the filter property of the API. */
  name: string;
  title: string;
  options?: readonly string[];
}

export const AUDIT_FIELDS: readonly AuditField[] = [
  { name: "actorId", title: "Actor" },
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

/** Values go to the server unchecked: it rejects a malformed one, whereas dropping it would widen the search. */
export function auditSearch(query: URLSearchParams): { filter: object; sort: object } {
  const value = (name: string) => query.get(name)?.trim() || undefined;
  const [$gte, $lt] = [value("from"), value("to")];
  return {
    filter: {
      ...Object.fromEntries(AUDIT_FIELDS.map(({ name }) => [name, value(name)])),
      tenantId: value("tenant"),
      timestamp: $gte || $lt ? { $gte, $lt } : undefined,
    },
    sort: [{ field: "timestamp", order: query.get("sort") === "time" ? "ASC" : "DESC" }],
  };
}
