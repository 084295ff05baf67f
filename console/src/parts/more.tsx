/** Footer of a list that shows only some of its rows. */
import { useEffect, useState } from "preact/hooks";
import type { Found, Page } from "../api/types.ts";
import { count } from "../format.ts";
import { Button } from "./small.tsx";

interface Props {
  shown: number;
  page: Page;
  onMore: () => void;
  /** Plural name of the rows. */
  what?: string;
}

export function More({ shown, page, onMore, what = "" }: Props) {
  if (shown >= page.totalItems && !page.hasMoreTotalItems) return null;
  const total = `${page.hasMoreTotalItems ? "more than " : ""}${count(page.totalItems)}`;
  return (
    <p class="row padded quiet">
      <span>
        {shown < page.totalItems
          ? `${count(shown)} of ${total} ${what}`
          : `${count(shown)} ${what}; there are more`}
      </span>
      <Button onClick={onMore}>Show more</Button>
    </p>
  );
}

/** The first rows of a loaded list, and the footer that shows `step` more of them. */
export function useFirstRows<T>(rows: readonly T[], step: number, what = "") {
  const [shown, setShown] = useState(step);
  const page = { totalItems: rows.length };
  const more = <More shown={shown} page={page} what={what} onMore={() => setShown(shown + step)} />;
  return [rows.slice(0, shown), more] as const;
}

interface Paged {
  data: Found<unknown> | undefined;
  error: unknown;
  isFetching: boolean;
  hasNextPage: boolean;
  fetchNextPage: () => unknown;
}

/** The footer for a result of `usePaged`. */
export function MorePages({ list, what = "" }: { list: Paged; what?: string }) {
  const { data, error, isFetching, hasNextPage, fetchNextPage } = list;
  // A live refresh cancels a request for the next page, so it is repeated until the list has grown.
  const [requestedAt, setRequestedAt] = useState<number>();
  useEffect(() => {
    if (requestedAt === undefined || isFetching) return;
    if (data?.items.length === requestedAt && hasNextPage && !error) fetchNextPage();
    else setRequestedAt(undefined);
  }, [requestedAt, data, error, isFetching, hasNextPage, fetchNextPage]);
  if (!data || !hasNextPage) return null;
  const { items, page } = data;
  const more = () => {
    setRequestedAt(items.length);
    fetchNextPage();
  };
  return <More shown={items.length} page={page} what={what} onMore={more} />;
}
