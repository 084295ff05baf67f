/** All batch operations on the server. */

import { address, usePlace } from "../address.ts";
import { usePaged } from "../api/paging.ts";
import { parameter, sortBy } from "../api/parameters.ts";
import type { BatchOperation } from "../api/types.ts";
import { count } from "../format.ts";
import { Csv } from "../parts/csv.tsx";
import { enumOptions, FilterBar, SelectFilter } from "../parts/filter.tsx";
import { PagedList } from "../parts/list.tsx";
import { Time } from "../parts/small.tsx";
import type { Column } from "../parts/table.tsx";
import { PersonFilter } from "../people/filter.tsx";
import { PersonName } from "../people/name.tsx";
import { processedOf } from "./controls.tsx";
import { FailedCount, OperationState } from "./result.tsx";
import { SubjectLine, titleOf } from "./subjects.tsx";

/** The change stream does not report batch operations. */
export const LIST_POLL_MS = 3_000;

const TYPES = [
  "CANCEL_PROCESS_INSTANCE",
  "DELETE_DECISION_INSTANCE",
  "DELETE_PROCESS_INSTANCE",
  "MIGRATE_PROCESS_INSTANCE",
  "MODIFY_PROCESS_INSTANCE",
  "RESOLVE_INCIDENT",
  "RESUME_PROCESS_INSTANCE",
  "SUSPEND_PROCESS_INSTANCE",
  "UPDATE_JOB",
];

const STATES = ["ACTIVE", "SUSPENDED", "COMPLETED", "CANCELED"];

export const actorOf = ({ actorId, actorType }: BatchOperation) =>
  !actorId ? (
    "Anonymous"
  ) : actorType === "CLIENT" ? (
    `${actorId} (client)`
  ) : (
    <PersonName username={actorId} />
  );

const COLUMNS: readonly Column<BatchOperation>[] = [
  {
    title: "Type",
    kind: "wide",
    sort: "operationType",
    cell: (it) => (
      <>
        <a href={address(["operations", it.batchOperationKey])} title={it.batchOperationKey}>
          {titleOf(it)}
        </a>
        <SubjectLine of={it} />
      </>
    ),
  },
  { title: "State", sort: "state", cell: (it) => <OperationState of={it} /> },
  {
    title: "Progress",
    kind: "narrow",
    cell: (it) => (
      <span class="progress">
        <progress
          aria-label="Progress"
          max={Math.max(1, it.operationsTotalCount)}
          value={processedOf(it)}
        />
        {count(processedOf(it))} of {count(it.operationsTotalCount)}
      </span>
    ),
  },
  { title: "Failed", cell: (it) => <FailedCount of={it} /> },
  { title: "Actor", sort: "actorId", kind: "narrow", cell: actorOf },
  {
    title: "Start date",
    sort: "startDate",
    kind: "stamp",
    cell: (it) => <Time at={it.startDate} />,
  },
  { title: "End date", sort: "endDate", kind: "stamp", cell: (it) => <Time at={it.endDate} /> },
];

export function OperationList() {
  const { query } = usePlace();
  const sort = parameter(query, "sort") ?? "-startDate";
  const search = {
    filter: {
      operationType: parameter(query, "type"),
      state: parameter(query, "state"),
      actorId: parameter(query, "actor"),
    },
    sort: sortBy(sort),
  };
  const list = usePaged<BatchOperation>(["operation"], "/v2/batch-operations/search", search, {
    refetchInterval: LIST_POLL_MS,
  });
  return (
    <>
      <div class="row">
        <h1>Batch operations</h1>
        <span class="end" />
        <Csv list="batch-operations" search={search} />
      </div>
      <FilterBar names={["type", "state", "actor"]}>
        <SelectFilter name="type" title="Type" options={enumOptions(TYPES)} />
        <SelectFilter name="state" title="State" options={enumOptions(STATES)} />
        <PersonFilter name="actor" title="Actor" />
      </FilterBar>
      <PagedList
        list={list}
        label="Batch operations"
        what="batch operations"
        columns={COLUMNS}
        keyOf={(it) => it.batchOperationKey}
        sort={sort}
      />
    </>
  );
}
