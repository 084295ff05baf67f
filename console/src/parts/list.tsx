/** A live list of search results: total, table, empty state and pagination. */
import type { ComponentChildren } from "preact";
import { useReducer, useState } from "preact/hooks";
import { usePlace } from "../address.ts";
import type { usePaged } from "../api/paging.ts";
import type { Page } from "../api/types.ts";
import { Empty, useIsDegraded } from "../cluster/health.tsx";
import { count } from "../format.ts";
import { MorePages } from "./more.tsx";
import { Button, Failed, Loading } from "./small.tsx";
import { useSteady } from "./steady.ts";
import { Table, type TableProps } from "./table.tsx";

/** The number of results, marked if a partition could not contribute current ones. */
export function Total({ page }: { page: Page }) {
  const isDegraded = useIsDegraded();
  return (
    <>
      <b>
        {page.hasMoreTotalItems ? "more than " : ""}
        {count(page.totalItems)} found
      </b>
      {isDegraded && <span class="warned">may be incomplete</span>}
    </>
  );
}

interface SheetProps<T> {
  rows: readonly T[];
  keyOf: (row: T) => string;
  /** The rows are still those of the previous filter or sort order. */
  isPlaceholder: boolean;
  hasSelection: boolean;
  children: (rows: readonly T[]) => ComponentChildren;
}

/** Rows keep their positions under the pointer and during a selection; new ones wait behind a button. */
export function SteadySheet<T>(props: SheetProps<T>) {
  const [isPointed, setIsPointed] = useState(false);
  const [, redraw] = useReducer((times: number) => times + 1, 0);
  const list = `${props.isPlaceholder} ${usePlace().query}`;
  const isHeld = isPointed || props.hasSelection;
  const { rows, waiting, release } = useSteady(props.rows, props.keyOf, isHeld, list);
  const show = () => {
    release();
    redraw(undefined);
  };
  return (
    <section
      class="sheet"
      aria-label="Results"
      aria-busy={props.isPlaceholder}
      onPointerEnter={() => setIsPointed(true)}
      onPointerLeave={() => setIsPointed(false)}
    >
      {waiting > 0 && (
        <Button class="bare fresh" onClick={show}>
          {count(waiting)} new
        </Button>
      )}
      {props.children(rows)}
    </section>
  );
}

interface Props<T> extends Omit<TableProps<T>, "rows"> {
  list: ReturnType<typeof usePaged<T>>;
  /** Plural name of the rows. */
  what: string;
  /** Shown beside the total. */
  children?: ComponentChildren;
}

export function PagedList<T>({ list, what, children, ...table }: Props<T>) {
  const { data } = list;
  return (
    <>
      <Failed error={list.error} />
      {list.isLoading && <Loading />}
      {data && (
        <>
          <div class="row selection" role="status">
            <Total page={data.page} />
            {children}
          </div>
          <SteadySheet
            rows={data.items}
            keyOf={table.keyOf}
            isPlaceholder={list.isPlaceholderData}
            hasSelection={Boolean(table.selected?.size)}
          >
            {(rows) => (
              <>
                <Table {...table} rows={rows} />
                {rows.length === 0 && <Empty what={`matching ${what}`} />}
                <MorePages list={list} what={what} />
              </>
            )}
          </SteadySheet>
        </>
      )}
    </>
  );
}
