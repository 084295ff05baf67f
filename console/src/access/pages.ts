/** The permissions that each page needs. */
import type { Access } from "./access.ts";
import { permissionText } from "./denial.ts";
import type { Permission } from "./permissions.ts";

/** A permission on one resource, on all (`*`), or without an id, on at least one. */
type Grant = readonly [permission: Permission, id?: string];

/** Any one of the grants satisfies it. A denial names the first. */
type Requirement = readonly [Grant, ...Grant[]];

const OPERATE: Requirement = [["COMPONENT:ACCESS", "operate"]];
const INSTANCES: Grant = ["PROCESS_DEFINITION:READ_PROCESS_INSTANCE"];

const REQUIREMENTS = {
  instances: [OPERATE, [INSTANCES]],
  incidents: [OPERATE, [INSTANCES]],
  events: [OPERATE, [INSTANCES, ["MESSAGE:READ"]]],
  // The role `task-worker` has only USER_TASK permissions, and they are of no use without this page.
  tasks: [
    [["COMPONENT:ACCESS", "tasklist"], ["USER_TASK:READ"]],
    [["PROCESS_DEFINITION:READ_USER_TASK"], ["USER_TASK:READ"], INSTANCES],
  ],
  processes: [
    OPERATE,
    [
      ["PROCESS_DEFINITION:READ_PROCESS_DEFINITION"],
      ["DECISION_DEFINITION:READ_DECISION_DEFINITION"],
      ["RESOURCE:CREATE", "*"],
    ],
  ],
  versions: [OPERATE],
  decisions: [
    OPERATE,
    [
      ["DECISION_DEFINITION:READ_DECISION_INSTANCE"],
      ["DECISION_DEFINITION:READ_DECISION_DEFINITION"],
    ],
  ],
  editor: [OPERATE, [["RESOURCE:CREATE", "*"]]],
  operations: [OPERATE, [["BATCH:READ", "*"]]],
  "job-limits": [OPERATE, [["SYSTEM:READ_JOB_METRIC"]]],
  cluster: [OPERATE, [["SYSTEM:READ", "*"]]],
  analytics: [OPERATE, [INSTANCES], [["PROCESS_DEFINITION:READ_PROCESS_DEFINITION"]]],
  admin: [
    [
      ["COMPONENT:ACCESS", "admin"],
      ["COMPONENT:ACCESS", "identity"],
    ],
    [
      ["USER:READ"],
      ["GROUP:READ"],
      ["ROLE:READ"],
      ["MAPPING_RULE:READ"],
      ["TENANT:READ"],
      ["AUTHORIZATION:READ"],
      ["AUDIT_LOG:READ"],
    ],
  ],
} as const satisfies Record<string, readonly Requirement[]>;

export type PageId = keyof typeof REQUIREMENTS;

export const isPageId = (text: string): text is PageId => Object.hasOwn(REQUIREMENTS, text);

/** The first permission that the user lacks for a page. */
export function missingFor(access: Access, page: PageId): string | undefined {
  const holds = ([permission, id]: Grant) =>
    id === undefined ? access.canAny(permission) : access.can(permission, id);
  const requirements: readonly Requirement[] = REQUIREMENTS[page];
  const grant = requirements.find((it) => !it.some(holds))?.[0];
  return grant && permissionText(...grant);
}

export const canOpen = (access: Access, page: PageId): boolean =>
  missingFor(access, page) === undefined;
