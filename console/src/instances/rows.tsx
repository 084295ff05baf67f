/** The rows of the list. They stay in their places while somebody points at them or has selected some. */

import { useMemo, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { tenantColumns } from "../access/tenants.tsx";
import { change } from "../address.ts";
import type { ProcessInstance } from "../api/types.ts";
import { Empty } from "../cluster/health.tsx";
import { count } from "../format.ts";
import { SteadySheet } from "../parts/list.tsx";
import { Button, Nothing } from "../parts/small.tsx";
import { Table } from "../parts/table.tsx";
import { columns } from "./columns.tsx";
import type { Filter } from "./filter.ts";
import { ROWS_MAX, type useInstances, useStandings } from "./list.ts";
import { type Shown, useValues } from "./shown.ts";

/** Details are loaded for two blocks of this many rows, around those in view. */
const BLOCK = 100;

interface Props {
  found: ReturnType<typeof useInstances>;
  filter: Filter;
  shown: Shown;
  selected: ReadonlySet<string>;
  onSelect: ((keys: ReadonlySet<string>) => void) | undefined;
}

const keyOf = (it: ProcessInstance): string => it.processInstanceKey;

export function Rows(props: Props) {
  const { found, selected } = props;
  const all = useMemo(() => found.data?.pages.flatMap((page) => page.items) ?? [], [found.data]);
  return (
    <SteadySheet
      rows={all}
      keyOf={keyOf}
      isPlaceholder={found.isPlaceholderData}
      hasSelection={selected.size > 0}
    >
      {(rows) => <InstanceTable {...props} rows={rows} />}
    </SteadySheet>
  );
}

function InstanceTable(props: Props & { rows: readonly ProcessInstance[] }) {
  const { rows, found, filter, shown, selected, onSelect } = props;
  const access = useAccess();
  const [first, setFirst] = useState(0);
  const from = first - (first % BLOCK);
  const inView = rows.slice(from, from + 2 * BLOCK);
  const standings = useStandings(inView);
  const values = useValues(inView, shown.variables);
  return (
    <>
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
    </>
  );
}

function NoMatch({ filter }: { filter: Filter }) {
  const isNarrow = filter.state !== "all";
  return (
    <Empty what="matching instances">
      {isNarrow && <Button onClick={() => change({ state: "all" })}>Search all states</Button>}
    </Empty>
  );
}
