/** The identity entities of the REST API. Lists, forms and detail pages are built from this table. */
import { DEFAULT_TENANT } from "../access/access.ts";
import { PERMISSION_TYPES, type ResourceType } from "../access/permissions.ts";

/** An entity as the API returns it, or a form's draft of one. */
export type Row = Readonly<Record<string, string | readonly string[] | null | undefined>>;

export const textOf = (value: Row[string]): string =>
  typeof value === "string" ? value : (value?.join(", ") ?? "");

export interface Field {
  name: string;
  title: string;
  /** A password is write-only, and `checkboxes` has a list of values. */
  type?: "password" | "checkboxes";
  isOptional?: boolean;
  options?: (draft: Row) => readonly string[];
  hint?: (draft: Row) => string | undefined;
  /** The entity whose ids are suggested. */
  refersTo?: (draft: Row) => EntityId | undefined;
  /** A field that does not apply is neither shown nor sent. */
  applies?: (draft: Row) => boolean;
}

export type EntityId =
  "users" | "groups" | "roles" | "mapping-rules" | "tenants" | "authorizations";

export interface Entity {
  /** Its name in the paths of the API and of the console. */
  path: EntityId;
  title: string;
  singular: string;
  resource: "USER" | "GROUP" | "ROLE" | "MAPPING_RULE" | "TENANT" | "AUTHORIZATION";
  /** The identifying property. If it is not a field, the server generates it. */
  id: string;
  /** The list is sorted by the first one. */
  fields: readonly [Field, ...Field[]];
  members?: readonly MemberType[];
  /** Built-in entities cannot be changed or deleted, but their members can. */
  isBuiltIn?: (row: Row) => boolean;
  /** The consequence of a deletion, for its confirmation. */
  onDelete: string;
  note?: string;
}

export interface MemberType {
  path: "users" | "clients" | "groups" | "roles" | "mapping-rules";
  title: string;
  singular: string;
  id: string;
}

const MEMBERS: readonly MemberType[] = [
  { path: "users", title: "Users", singular: "user", id: "username" },
  { path: "clients", title: "Clients", singular: "client", id: "clientId" },
  { path: "mapping-rules", title: "Mapping rules", singular: "mapping rule", id: "mappingRuleId" },
  { path: "groups", title: "Groups", singular: "group", id: "groupId" },
  { path: "roles", title: "Roles", singular: "role", id: "roleId" },
];

const membersExcept = (...paths: readonly string[]) =>
  MEMBERS.filter((it) => !paths.includes(it.path));

const BUILT_IN_ROLES = [
  "admin",
  "readonly-admin",
  "task-worker",
  "rpa",
  "connectors",
  "app-integrations",
];

/** Owner types and their entities. A client exists only as an id in a token. */
export const OWNERS: Readonly<Record<string, EntityId | undefined>> = {
  USER: "users",
  GROUP: "groups",
  ROLE: "roles",
  MAPPING_RULE: "mapping-rules",
  CLIENT: undefined,
};

const RESOURCE_IDS: Partial<Record<ResourceType, string>> = {
  AUDIT_LOG: "a category",
  CLUSTER_VARIABLE: "a variable name",
  COMPONENT: "operate, tasklist or admin",
  DECISION_DEFINITION: "a decision ID",
  DECISION_REQUIREMENTS_DEFINITION: "the id of a decision requirements graph",
  GROUP: "a group ID",
  MAPPING_RULE: "a mapping rule ID",
  MESSAGE: "a message name",
  PROCESS_DEFINITION: "a process ID",
  RESOURCE: "a process or form id (CREATE needs *)",
  ROLE: "a role ID",
  TENANT: "a tenant ID",
  USER: "a username",
};

const resourceOf = (draft: Row) => draft.resourceType as ResourceType;
const isOfTasks = (draft: Row): boolean => draft.resourceType === "USER_TASK";

const idField = (name: string, title: string, signs = "_ ~ @ . + -"): Field => ({
  name,
  title,
  hint: () => `Letters, digits and ${signs}. It cannot be changed later.`,
});

const NAME: Field = { name: "name", title: "Name" };
const DESCRIPTION: Field = { name: "description", title: "Description", isOptional: true };

export const ENTITIES: Readonly<Record<EntityId, Entity>> = {
  users: {
    path: "users",
    title: "Users",
    singular: "user",
    resource: "USER",
    id: "username",
    fields: [
      idField("username", "Username"),
      { ...NAME, isOptional: true },
      { name: "email", title: "Email", isOptional: true },
      { name: "password", title: "Password", type: "password" },
    ],
    onDelete: "The user can no longer log in, and loses all memberships and authorizations.",
    note: "These users log in with a password. Add them to a group, role or tenant on its page.",
  },
  groups: {
    path: "groups",
    title: "Groups",
    singular: "group",
    resource: "GROUP",
    id: "groupId",
    fields: [idField("groupId", "Group ID"), NAME, DESCRIPTION],
    members: membersExcept("groups", "roles"),
    onDelete: "Its members lose the group's roles, tenants and authorizations.",
  },
  roles: {
    path: "roles",
    title: "Roles",
    singular: "role",
    resource: "ROLE",
    id: "roleId",
    fields: [idField("roleId", "Role ID"), NAME, DESCRIPTION],
    members: membersExcept("roles"),
    isBuiltIn: (row) => BUILT_IN_ROLES.includes(textOf(row.roleId)),
    onDelete: "Its members lose the role's tenants and authorizations.",
  },
  "mapping-rules": {
    path: "mapping-rules",
    title: "Mapping rules",
    singular: "mapping rule",
    resource: "MAPPING_RULE",
    id: "mappingRuleId",
    fields: [
      idField("mappingRuleId", "Mapping rule ID"),
      NAME,
      { name: "claimName", title: "Claim name", hint: () => "A name or a JSONPath." },
      { name: "claimValue", title: "Claim value" },
    ],
    onDelete: "Tokens with this claim lose the rule's groups, roles, tenants and authorizations.",
    note: "A mapping rule matches the OIDC tokens whose claim is or contains the value.",
  },
  tenants: {
    path: "tenants",
    title: "Tenants",
    singular: "tenant",
    resource: "TENANT",
    id: "tenantId",
    fields: [idField("tenantId", "Tenant ID", "_ . -"), NAME, DESCRIPTION],
    members: MEMBERS,
    isBuiltIn: (row) => row.tenantId === DEFAULT_TENANT,
    onDelete: "Its members lose access to the tenant's processes, instances and tasks.",
  },
  authorizations: {
    path: "authorizations",
    title: "Authorizations",
    singular: "authorization",
    resource: "AUTHORIZATION",
    id: "authorizationKey",
    fields: [
      { name: "ownerType", title: "Owner type", options: () => Object.keys(OWNERS) },
      { name: "ownerId", title: "Owner ID", refersTo: (draft) => OWNERS[textOf(draft.ownerType)] },
      {
        name: "resourceType",
        title: "Resource type",
        options: () => Object.keys(PERMISSION_TYPES),
      },
      {
        name: "resourcePropertyName",
        title: "Task property",
        isOptional: true,
        options: () => ["assignee", "candidateUsers", "candidateGroups"],
        hint: () => "Selects the tasks whose property names the user or one of the user's groups.",
        applies: isOfTasks,
      },
      {
        name: "resourceId",
        title: "Resource ID",
        refersTo: (draft) => (resourceOf(draft) === "USER" ? "users" : undefined),
        hint: (draft) => {
          const id = RESOURCE_IDS[resourceOf(draft)];
          return id ? `* for all, or ${id}.` : "* for all.";
        },
        applies: (draft) => !(isOfTasks(draft) && draft.resourcePropertyName),
      },
      {
        name: "permissionTypes",
        title: "Permissions",
        type: "checkboxes",
        options: (draft) => PERMISSION_TYPES[resourceOf(draft)] ?? [],
      },
    ],
    isBuiltIn: (row) => row.ownerType === "ROLE" && BUILT_IN_ROLES.includes(textOf(row.ownerId)),
    onDelete: "The owner loses these permissions, unless another authorization grants them.",
  },
};

/** Whether the field holds the username of a person. */
export const isPerson = (field: Field, row: Row): boolean => field.refersTo?.(row) === "users";

export const applicable = (fields: readonly Field[], draft: Row): Field[] =>
  fields.filter((it) => it.applies?.(draft) ?? true);

/** The request body of a draft. It omits what was entered for an earlier choice and no longer applies. */
export function bodyOf(fields: readonly Field[], draft: Row): Row {
  const entries = applicable(fields, draft).flatMap(
    ({ name, type, options }): [string, Row[string]][] => {
      const value = draft[name];
      if (type === "checkboxes") {
        return [
          [name, options?.(draft).filter((it) => Array.isArray(value) && value.includes(it))],
        ];
      }
      const text = type === "password" ? textOf(value) : textOf(value).trim();
      return options && text === "" ? [] : [[name, text]];
    },
  );
  return Object.fromEntries(entries);
}
