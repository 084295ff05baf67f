/** Reads variables as an element sees them: of each name, the one in the innermost scope. */
import { searchAll } from "../api/paging.ts";
import type { Variable } from "../api/types.ts";
import { VARIABLES } from "./scopes.ts";

/** Full JSON texts by name. The scopes are given outermost first. Without `names`, it reads all. */
export async function readVisible(
  scopes: readonly string[],
  names?: readonly string[],
  signal?: AbortSignal,
): Promise<Map<string, string>> {
  const filter = { scopeKey: { $in: scopes }, name: names && { $in: names } };
  const { items } = await searchAll<Variable>(
    `${VARIABLES}?truncateValues=false`,
    { filter },
    { signal },
  );
  items.sort((one, other) => scopes.indexOf(one.scopeKey) - scopes.indexOf(other.scopeKey));
  return new Map(items.map((it) => [it.name, it.value]));
}
