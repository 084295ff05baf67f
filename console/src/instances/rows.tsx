/** The rows of the list. They stay in their places while somebody points at them or has selected some. */

import { useMemo, useReducer, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { tenantColumns } from "../access/tenants.tsx";
import { change } from "../address.ts";
import type { ProcessInstance } from "../api/types.ts";
import { Empty } from "../cluster/health.tsx";
import { count } from "../format.ts";
import { Nothing } from "../parts/small.tsx";
import { useSteady } from "../parts/steady.ts";
import { Table } from "../parts/table.tsx";
import { columns } from "./columns.tsx";
import type { Filter } from "./filter.ts";
import { ROWS_MAX, type useInstances, useStandings } from "./list.ts";
import { type Shown, useValues } from "./shown.ts";

/** Details are loaded for two blocks of this many rows, around those in view. */
const BLOCK = 100;

interface Props {
  found: ReturnType<typeof useInstances>;
  /** What tells this list from another one. */
  list: string;
  filter: Filter;
  shown: Shown;
  selected: ReadonlySet<string>;
  onSelect: ((keys: ReadonlySet<string>) => void) | undefined;
}

const keyOf = (it: ProcessInstance): string => it.processInstanceKey;

export function Rows({ found, list, filter, shown, selected, onSelect }: Props) {
  const access = useAccess();
  const [isPointed, setIsPointed] = useState(false);
  const [, redraw] = useReducer((times: number) => times + 1, 0);
  const all = useMemo(() => found.data?.pages.flatMap((page) => page.items) ?? [], [found.data]);
  const { rows, waiting, release } = useSteady(all, keyOf, isPointed || selected.size > 0, list);
  const [first, setFirst] = useState(0);
  const from = first - (first % BLOCK);
  const inView = rows.slice(from, from + 2 * BLOCK);
  const standings = useStandings(inView);
  const values = useValues(inView, shown.variables);
  const show = () => {
    release();
    redraw(undefined);
  };
  return (
    <section
      class="sheet"
      aria-label="Found"
      onPointerEnter={() => setIsPointed(true)}
      onPointerLeave={() => setIsPointed(false)}
    >
      {waiting > 0 && (
        <button type="button" class="bare fresh" onClick={show}>
          {count(waiting)} new
        </button>
      )}
      <Table
        label="Instances"
        rows={rows}
        columns={columns(shown, standings.data, values.data).toSpliced(
          1,
          0,
          ...tenantColumns(access),
        )}
        keyOf={keyOf}
        sort={filter.sort}
        selected={selected}
        onSelect={onSelect}
        onScroll={setFirst}
        onEnd={() => found.hasNextPage && !found.isFetchingNextPage && found.fetchNextPage()}
      />
      {rows.length === 0 && <NoMatch filter={filter} />}
      {rows.length >= ROWS_MAX && (
        <Nothing>
          The first {count(ROWS_MAX)} are shown. Narrow the filter, or go to a date with "started
          before".
        </Nothing>
      )}
    </section>
  );
}

function NoMatch({ filter }: { filter: Filter }) {
  const isNarrow = filter.state !== "all";
  return (
    <Empty what="matching instances">
      {isNarrow && (
        <button type="button" onClick={() => change({ state: "all" })}>
          Look in all states
        </button>
      )}
    </Empty>
  );
}
