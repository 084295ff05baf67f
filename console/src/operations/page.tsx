/** Operations on many instances, whoever began them. */

import { address } from "../address.ts";
import { usePaged } from "../api/paging.ts";
import type { BatchOperation } from "../api/types.ts";
import { Empty } from "../cluster/health.tsx";
import { count, words } from "../format.ts";
import { MorePages } from "../parts/more.tsx";
import { Failed, Key, Loading, Time } from "../parts/small.tsx";
import { State } from "../parts/state.tsx";
import { type Column, Table } from "../parts/table.tsx";
import { Progress, useOperation } from "./progress.tsx";

export function OperationPage({ operation }: { operation?: string }) {
  return operation === undefined ? <List /> : <One operation={operation} />;
}

function One({ operation }: { operation: string }) {
  const it = useOperation(operation).data;
  return (
    <>
      <div class="row">
        <h1>{it ? words(it.batchOperationType) : "Operation"}</h1>
        <Key value={operation} />
        <span class="end" />
        <a href={address(["operations"])}>All operations</a>
      </div>
      {it && (
        <p class="quiet">
          Began <Time at={it.startDate} />, ended <Time at={it.endDate} />
        </p>
      )}
      <section class="sheet padded">
        <Progress operation={operation} />
      </section>
    </>
  );
}

const COLUMNS: readonly Column<BatchOperation>[] = [
  {
    title: "Operation",
    cell: (it) => (
      <a href={address(["operations", it.batchOperationKey])}>{words(it.batchOperationType)}</a>
    ),
  },
  { title: "State", cell: (it) => <State state={it.state} /> },
  { title: "Items", kind: "number", cell: (it) => count(it.operationsTotalCount) },
  { title: "Failed", kind: "number", cell: (it) => count(it.operationsFailedCount) },
  { title: "Began", kind: "narrow", cell: (it) => <Time at={it.startDate} /> },
  { title: "Ended", kind: "narrow", cell: (it) => <Time at={it.endDate} /> },
];

function List() {
  const found = usePaged<BatchOperation>(
    ["operations"],
    "/v2/batch-operations/search",
    { sort: [{ field: "startDate", order: "DESC" }] },
    { refetchInterval: 3_000 },
  );
  return (
    <>
      <h1>Operations</h1>
      <Failed error={found.error} />
      {found.isPending && <Loading />}
      {found.data && (
        <section class="sheet">
          <Table
            label="Operations"
            rows={found.data.items}
            columns={COLUMNS}
            keyOf={(it) => it.batchOperationKey}
          />
          {found.data.items.length === 0 && (
            <Empty what="batch operations">
              Select instances in the <a href={address(["instances"])}>list</a> to start one.
            </Empty>
          )}
          <MorePages list={found} what="batch operations" />
        </section>
      )}
    </>
  );
}
