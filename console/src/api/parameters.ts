/**
 * URL parameters as parts of a search. Values go to the server unchecked: it rejects a malformed one, whereas
 * dropping it would widen the search.
 */

export const parameter = (query: URLSearchParams, name: string): string | undefined =>
  query.get(name)?.trim() || undefined;

/** The condition for `from` (inclusive) and `to` (exclusive). */
export function timeRange(query: URLSearchParams): object | undefined {
  const [$gte, $lt] = [parameter(query, "from"), parameter(query, "to")];
  return $gte || $lt ? { $gte, $lt } : undefined;
}

/** `sort` is a field of the API, with a leading `-` for descending order. */
export const sortBy = (sort: string): object => [
  { field: sort.replace(/^-/, ""), order: sort.startsWith("-") ? "DESC" : "ASC" },
];
