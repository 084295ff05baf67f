/** Explains a missing permission. */
import type { Permission } from "./permissions.ts";

const DENIAL =
  /Insufficient permissions to perform operation '(\w+)' on resource '(\w+)'(?:, required resource identifiers are one of '\[\*, (.+)\]')?/;

/** `READ on USER "alice"`, in the terms of an authorization. */
export function permissionText(permission: Permission | string, id?: string): string {
  const [resource, type] = permission.split(":");
  return `${type} on ${resource}${id === undefined ? "" : ` "${id}"`}`;
}

export const lacking = (permission: string): string =>
  `You need the permission ${permission}. An administrator can grant it.`;

/** The text for a 403. One that names no permission, such as a foreign tenant's, stays as it is. */
export function denialText(detail: string): string {
  const [, type, resource, id] = DENIAL.exec(detail) ?? [];
  return type ? lacking(permissionText(`${resource}:${type}`, id)) : detail;
}
