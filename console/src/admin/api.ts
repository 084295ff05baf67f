/** Requests of the admin pages. */

import { useMutation, useQuery, useQueryClient } from "@tanstack/preact-query";
import { useMemo } from "preact/hooks";
import type { Access } from "../access/access.ts";
import { SESSION_QUERY } from "../access/session.ts";
import { address } from "../address.ts";
import { type Search, searchAll } from "../api/paging.ts";
import { PEOPLE_QUERY } from "../people/directory.ts";
import { type Entity, type Row, textOf } from "./entities.ts";

/** Rows that a text search reads. */
export const SEARCHED_MAX = 100_000;
/** A change reaches every gateway within this time. */
const PROPAGATION_MS = 1_000;

export function apiPath(...segments: readonly string[]): string {
  // A browser resolves these even when they are escaped, which would address another resource.
  const dots = segments.find((it) => it === "." || it === "..");
  if (dots) throw new Error(`The id "${dots}" cannot be part of a URL.`);
  return `/v2/${segments.map(encodeURIComponent).join("/")}`;
}

export const pageOf = (path: string, id: string): string => address(["admin", path], { id });

export const idOf = (entity: Entity, row: Row): string => textOf(row[entity.id]);

export const canChange = (
  access: Access,
  entity: Entity,
  row: Row,
  how: "UPDATE" | "DELETE",
): boolean =>
  !entity.isBuiltIn?.(row) && access.can(`${entity.resource}:${how}`, idOf(entity, row));

export const searchOf = (sortBy: string, filter?: Row): Search => ({
  ...(filter && { filter }),
  sort: [{ field: sortBy, order: "ASC" }],
});

/**
 * The rows with `text` in any property, ignoring case. The API has no such filter, and none at all for members, so
 * the list is loaded once and searched here. A row also matches if it has one of the `usernames`.
 */
export function useMatches(
  path: string,
  search: Search,
  text: string,
  enabled: boolean,
  usernames?: readonly string[],
) {
  const all = useQuery({
    queryKey: ["admin", "all", path, search],
    queryFn: ({ signal }) => searchAll<Row>(path, search, { signal, max: SEARCHED_MAX }),
    enabled,
  });
  const rows = useMemo(() => {
    const wanted = text.trim().toLowerCase();
    return all.data?.items.filter((row) =>
      Object.values(row)
        .map(textOf)
        .some((it) => it.toLowerCase().includes(wanted) || usernames?.includes(it)),
    );
  }, [all.data, text, usernames]);
  return { all, rows };
}

/** A change of identity data. It refreshes the admin pages, the display names and the user's own rights. */
export function useChange<Draft, T>(
  send: (draft: Draft) => Promise<T>,
  onDone: (result: T) => void,
) {
  const client = useQueryClient();
  const refresh = () => {
    client.invalidateQueries({ queryKey: ["admin"] });
    client.invalidateQueries({ queryKey: PEOPLE_QUERY });
    client.invalidateQueries({ queryKey: SESSION_QUERY });
  };
  return useMutation({
    mutationFn: send,
    // A draft may hold a password.
    gcTime: 0,
    onSuccess: (result) => {
      onDone(result);
      // After the render that `onDone` causes, so that a deleted entity is not requested again.
      setTimeout(refresh);
      setTimeout(refresh, PROPAGATION_MS);
    },
  });
}
