/** One batch operation with its items. */

import { address } from "../address.ts";
import { usePaged } from "../api/paging.ts";
import type { BatchItem, BatchOperation } from "../api/types.ts";
import { Csv } from "../parts/csv.tsx";
import { PagedList } from "../parts/list.tsx";
import { Failed, Key, Loading, Time } from "../parts/small.tsx";
import { State } from "../parts/state.tsx";
import type { Column } from "../parts/table.tsx";
import { Tabs, useTab } from "../parts/tabs.tsx";
import { outcomeOf } from "./correction.ts";
import { ItemKey, itemTitle } from "./item.tsx";
import { actorOf, LIST_POLL_MS } from "./list.tsx";
import { FailedItems, StillOpen, Summary, useOperation } from "./progress.tsx";
import { Subjects, titleOf } from "./subjects.tsx";

export function OperationPage({ operation }: { operation: string }) {
  const { data: it, error } = useOperation(operation);
  return (
    <>
      <header>
        <a href={address(["operations"])}>All batch operations</a>
        <div class="row">
          <h1>{it ? titleOf(it) : "Batch operation"}</h1>
          <Key value={operation} />
        </div>
      </header>
      <Failed error={error} />
      {!it && !error && <Loading />}
      {it && (
        <>
          <section class="sheet padded stack">
            <Subjects of={it} />
            <Summary operation={it}>
              <span class="quiet">
                Actor: {actorOf(it)} · Start date: <Time at={it.startDate} /> · End date:{" "}
                <Time at={it.endDate} />
              </span>
            </Summary>
            <StillOpen operation={it} />
          </section>
          <Items operation={it} />
        </>
      )}
    </>
  );
}

const TABS = [
  { id: "all", title: "All items" },
  { id: "ACTIVE", title: "Pending" },
  { id: "COMPLETED", title: "Completed" },
  { id: "CANCELED", title: "Canceled" },
];

function Items({ operation }: { operation: BatchOperation }) {
  const { batchOperationKey: key, operationsFailedCount: failed } = operation;
  // Failures come first, so that they are open by default.
  const tabs = failed > 0 ? [{ id: "FAILED", title: "Failed", count: failed }, ...TABS] : TABS;
  const state = useTab(tabs, "items");
  return (
    <>
      <Tabs label="Items" tabs={tabs} name="items" />
      {state === "FAILED" ? (
        <section class="sheet padded">
          <FailedItems operation={operation} />
          {operation.isCorrection && (
            <p class="quiet">
              To examine them again, open the step in an instance's replay, and choose Correct
              instances.
            </p>
          )}
        </section>
      ) : (
        <ItemList
          operation={operation}
          filter={{ batchOperationKey: key, ...(state !== "all" && { state }) }}
        />
      )}
    </>
  );
}

const OUTCOME: Column<BatchItem> = {
  title: "Outcome",
  kind: "wide",
  cell: (it) => <span title={outcomeOf(it)}>{outcomeOf(it)}</span>,
};

const ERROR: Column<BatchItem> = {
  title: "Error message",
  kind: "narrow",
  cell: (it) => <span title={it.errorMessage ?? ""}>{it.errorMessage}</span>,
};

const columns = (operation: BatchOperation): readonly Column<BatchItem>[] => [
  { title: itemTitle(operation), cell: (it) => <ItemKey of={it} /> },
  { title: "State", cell: (it) => <State state={it.state === "ACTIVE" ? "PENDING" : it.state} /> },
  operation.isCorrection ? OUTCOME : ERROR,
  { title: "Processed", kind: "stamp", cell: (it) => <Time at={it.processedDate} /> },
];

function ItemList({ operation, filter }: { operation: BatchOperation; filter: object }) {
  const list = usePaged<BatchItem>(
    ["operation"],
    "/v2/batch-operation-items/search",
    { filter },
    { refetchInterval: LIST_POLL_MS },
  );
  return (
    <PagedList
      list={list}
      label="Items"
      what="items"
      columns={columns(operation)}
      keyOf={(it) => it.itemKey}
    >
      <span class="end" />
      <Csv list="batch-operation-items" search={{ filter }} />
    </PagedList>
  );
}
