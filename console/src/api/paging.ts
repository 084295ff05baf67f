/** Pagination of REST searches. */
import { useInfiniteQuery } from "@tanstack/preact-query";
import { post } from "./client.ts";
import type * as Api from "./schema.ts";
import { searchOptions, useBriefPlaceholder } from "./slow.ts";
import type { Found } from "./types.ts";

/** The largest page that the API returns. */
const PAGE_MAX = 10_000;

export interface Search {
  filter?: object;
  sort?: object;
}

/** Whether the search matches more rows than `found` holds. */
export const isPartial = ({ items, page }: Found<unknown>): boolean =>
  page.hasMoreTotalItems === true || page.totalItems > items.length;

/** Whether no page follows. A short page is no proof, because the API also limits its bytes. */
const isLast = ({ items, page }: Found<unknown>, limit: number): boolean =>
  items.length === 0 || (items.length < limit && !page.endCursor);

interface Options<T> {
  signal?: AbortSignal | undefined;
  /** Stops after this many rows; `isPartial` then holds for the result. */
  max?: number;
  /** Rows of the same search that are already loaded. */
  loaded?: Found<T>;
}

/** Reads a search page by page. */
export async function searchAll<T>(
  path: string,
  search: Search,
  { signal, max = Number.POSITIVE_INFINITY, loaded }: Options<T> = {},
): Promise<Found<T>> {
  let all = loaded;
  while (all === undefined || (isPartial(all) && all.items.length < max)) {
    const before: T[] = all?.items ?? [];
    const limit = Math.min(PAGE_MAX, max - before.length);
    const page = { limit, ...(all && nextPage(all, before.length)) };
    const found: Found<T> = await post(path, { ...search, page }, signal);
    const items = before.concat(found.items);
    if (isLast(found, limit)) return { items, page: { totalItems: items.length } };
    all = { items, page: found.page };
  }
  return all;
}

/** The row type of each search at `/v2/LIST/search`. */
export interface Rows {
  "decision-definitions": Api.DecisionDefinition;
  "decision-instances": Api.DecisionInstance;
  "decision-requirements": Api.DecisionRequirements;
  "element-instances": Api.ElementInstance;
  "element-instances/wait-states": Api.WaitState;
  incidents: Api.Incident;
  jobs: Api.Job;
  "message-subscriptions": Api.MessageSubscription;
  "process-definitions": Api.ProcessDefinition;
  "process-instances": Api.ProcessInstance;
  resources: Api.Resource;
  variables: Api.Variable;
}

/** The rows that match a filter, from all pages. */
export async function findAll<L extends keyof Rows>(
  list: L,
  filter: object,
  { sort, ...options }: Pick<Search, "sort"> & Pick<Options<never>, "signal" | "max"> = {},
): Promise<Rows[L][]> {
  const search = { filter, ...(sort && { sort }) };
  return (await searchAll<Rows[L]>(`/v2/${list}/search`, search, options)).items;
}

/** The first rows of a search, and its total. */
export const findFirst = <L extends keyof Rows>(
  list: L,
  search: Search,
  limit: number,
  signal?: AbortSignal,
): Promise<Found<Rows[L]>> => post(`/v2/${list}/search`, { ...search, page: { limit } }, signal);

/** Statistics have no cursor and page by offset. */
const nextPage = ({ page }: Found<unknown>, loaded: number): object =>
  page.endCursor ? { after: page.endCursor } : { from: loaded };

/** The request for the page after these, if there may be one. */
export function pageAfter(pages: readonly Found<unknown>[], size: number): object | undefined {
  const [last, all] = [pages.at(-1), joined(pages)];
  if (last === undefined || isLast(last, size) || !isPartial(all)) return undefined;
  return nextPage(last, all.items.length);
}

interface PagedOptions {
  size?: number;
  enabled?: boolean;
  refetchInterval?: number;
}

/** A list that grows by one page with each `fetchNextPage`. */
export function usePaged<T>(
  key: readonly string[],
  path: string,
  search: Search,
  { size = 100, refetchInterval, ...options }: PagedOptions = {},
) {
  const queryKey = [...key, path, search, size];
  return useInfiniteQuery({
    queryKey,
    queryFn: ({ pageParam, signal }) =>
      post<Found<T>>(path, { ...search, page: { limit: size, ...pageParam } }, signal),
    initialPageParam: {},
    getNextPageParam: (_, pages): object | undefined => pageAfter(pages, size),
    select: ({ pages }) => joined(pages),
    placeholderData: useBriefPlaceholder(queryKey),
    ...searchOptions(search.filter, refetchInterval),
    ...options,
  });
}

export const joined = <T>(pages: readonly Found<T>[]): Found<T> => ({
  items: pages.flatMap((it) => it.items),
  page: pages[0]?.page ?? { totalItems: 0 },
});
