/** The current user and their rights. The console uses them to hide controls; the server enforces them. */
import type { Session } from "../api/schema.ts";
import type { Permission, PermissionType } from "./permissions.ts";

export const DEFAULT_TENANT = "<default>";

export type { Session };

type Ids = "*" | readonly string[];

/** `GET /console/api/rights`. The ids of USER_TASK permissions are names of task properties. */
export interface Rights {
  tenants: Ids;
  groups: readonly string[];
  permissions: Partial<Record<Permission, Ids>>;
  hasIdentityProvider?: boolean;
  storesUsers?: boolean;
}

export type ProcessPermission = PermissionType<"PROCESS_DEFINITION">;

interface TaskProperties {
  processDefinitionId: string;
  assignee: string | null;
  candidateUsers: readonly string[];
  candidateGroups: readonly string[];
}

export class Access {
  constructor(
    readonly session: Session,
    /** Absent without authentication. */
    private readonly rights?: Rights,
  ) {}

  get groups(): readonly string[] {
    return this.rights?.groups ?? [];
  }

  get tenants(): Ids {
    return this.rights?.tenants ?? "*";
  }

  /** People log in at an identity provider, so only those who have logged in are known. */
  get hasIdentityProvider(): boolean {
    return this.rights?.hasIdentityProvider ?? false;
  }

  /** Whether users with passwords can be created. */
  get storesUsers(): boolean {
    return this.rights?.storesUsers ?? true;
  }

  get canReadTasks(): boolean {
    return this.canProcess("READ_USER_TASK") || this.canAny("USER_TASK:READ");
  }

  /** Whether the user has the permission on this resource, or without an id, on all resources. */
  can(permission: Permission, id?: string): boolean {
    const ids = this.ids(permission);
    return ids === "*" || (id !== undefined && ids.includes(id));
  }

  /** Whether the user has the permission on at least one resource. */
  canAny(permission: Permission): boolean {
    return this.ids(permission).length > 0;
  }

  /** Whether the user has the permission on this process, or without an id, on at least one. */
  canProcess(type: ProcessPermission, processId?: string): boolean {
    const permission = `PROCESS_DEFINITION:${type}` as const;
    return processId ? this.can(permission, processId) : this.canAny(permission);
  }

  /** A right on a task comes from its process or from its properties. UPDATE includes CLAIM and COMPLETE. */
  canTask(type: PermissionType<"USER_TASK">, task: TaskProperties): boolean {
    const { user } = this.session;
    const isUser = (name: string | null) => user?.isClient === false && user.id === name;
    const matches = {
      assignee: isUser(task.assignee),
      candidateUsers: task.candidateUsers.some(isUser),
      candidateGroups: task.candidateGroups.some((it) => this.groups.includes(it)),
    };
    const grants = (it: typeof type) =>
      this.canProcess(`${it}_USER_TASK`, task.processDefinitionId) ||
      this.can(`USER_TASK:${it}`) ||
      Object.entries(matches).some(([name, match]) => match && this.can(`USER_TASK:${it}`, name));
    return grants(type) || (type !== "READ" && grants("UPDATE"));
  }

  /** The entity's tenant for links, filters and commands; undefined without multi-tenancy. */
  tenantOf(entity: { tenantId: string }): string | undefined {
    return this.session.multiTenancy ? entity.tenantId : undefined;
  }

  private ids(permission: Permission): Ids {
    if (!this.rights || !this.session.authorizations) return "*";
    return this.rights.permissions[permission] ?? [];
  }
}
