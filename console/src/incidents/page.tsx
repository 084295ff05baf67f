/** The incidents of all processes. */
import { useMutation, useQueryClient } from "@tanstack/preact-query";
import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { TenantFilter } from "../access/tenants.tsx";
import { usePlace } from "../address.ts";
import { useModel, useVersions } from "../api/ask.ts";
import { useLive } from "../api/live.ts";
import { isPartial, searchAll, usePaged } from "../api/paging.ts";
import { parameter } from "../api/parameters.ts";
import { refresh } from "../api/slow.ts";
import type { Incident } from "../api/types.ts";
import { count } from "../format.ts";
import { ProcessField } from "../instances/filters.tsx";
import { Csv } from "../parts/csv.tsx";
import { enumOptions, FilterBar, SelectFilter, TextFilter, TimeFilter } from "../parts/filter.tsx";
import { PagedList } from "../parts/list.tsx";
import { Button, Failed } from "../parts/small.tsx";
import { useUnmountSignal } from "../parts/unmount.ts";
import { incidentColumns } from "./columns.tsx";
import { RetryDialog } from "./dialog.tsx";
import { ERROR_TYPES, FILTERS, incidentSearch, sortOf } from "./filter.ts";

const SEARCH = "/v2/incidents/search";

/** The browser retries incidents one by one, and reads their state with one `$in` filter. */
const SELECTION_MAX = 10_000;

const keyOf = (it: Incident): string => it.incidentKey;

export function IncidentsPage() {
  const { query } = usePlace();
  const client = useQueryClient();
  const search = incidentSearch(query);
  const list = usePaged<Incident>(["changing", "incidents"], SEARCH, search);
  useLive({}, () => refresh(client, ["changing", "incidents"]));
  return (
    <>
      <div class="row">
        <h1>Incidents</h1>
        <span class="end" />
        <Csv list="incidents" search={search} />
      </div>
      <Filters />
      {/* A selection does not outlive its filter. */}
      <Results key={JSON.stringify(search.filter)} list={list} />
    </>
  );
}

function Filters() {
  const { query } = usePlace();
  const [process, tenant] = [parameter(query, "process"), parameter(query, "tenant")];
  const latest = useVersions(process, tenant).data?.[0];
  const elements = useModel(latest?.processDefinitionKey, process).data?.elements.values() ?? [];
  return (
    <FilterBar names={FILTERS}>
      <TenantFilter />
      <SelectFilter
        name="state"
        title="State"
        empty="Active"
        options={[
          ["RESOLVED", "Resolved"],
          ["all", "all"],
        ]}
      />
      <ProcessField value={process ?? ""} tenant={tenant ?? ""} />
      <TextFilter
        name="element"
        title="Element ID"
        suggestions={[...elements].map((it) => [it.id, it.name])}
      />
      <SelectFilter name="type" title="Error type" options={enumOptions(ERROR_TYPES)} />
      <TextFilter name="message" title="Error message" placeholder="contains" size={20} />
      <TextFilter name="instance" title="Process instance key" size={17} />
      <TimeFilter name="from" title="Created from" />
      <TimeFilter name="to" title="Created before" />
    </FilterBar>
  );
}

function Results({ list }: { list: ReturnType<typeof usePaged<Incident>> }) {
  const access = useAccess();
  const { query } = usePlace();
  const [selected, setSelected] = useState<ReadonlyMap<string, Incident>>(new Map());
  const [retried, setRetried] = useState<readonly Incident[]>();
  const state = parameter(query, "state") ?? "ACTIVE";
  const offersRetry =
    state !== "RESOLVED" &&
    access.canProcess("UPDATE_PROCESS_INSTANCE", parameter(query, "process"));
  const signal = useUnmountSignal();
  const selectAll = useMutation({
    mutationFn: () =>
      searchAll<Incident>(SEARCH, incidentSearch(query), { max: SELECTION_MAX, signal }),
    onSuccess: ({ items }) => setSelected(new Map(items.map((it) => [keyOf(it), it]))),
  });
  const select = (keys: ReadonlySet<string>) => {
    // The rows of the previous filter are about to disappear.
    if (list.isPlaceholderData) return setSelected(new Map(selected));
    const known = [...selected.values(), ...(list.data?.items ?? [])];
    setSelected(new Map(known.filter((it) => keys.has(keyOf(it))).map((it) => [keyOf(it), it])));
  };
  const retrySelected = () => {
    const current = new Map(list.data?.items.map((it) => [keyOf(it), it]));
    setRetried([...selected].map(([key, it]) => current.get(key) ?? it));
  };
  const isCapped = selected.size >= SELECTION_MAX && selectAll.data && isPartial(selectAll.data);
  return (
    <>
      <Failed error={selectAll.error} />
      <PagedList
        list={list}
        label="Incidents"
        what="incidents"
        columns={incidentColumns(
          access,
          state !== "ACTIVE",
          offersRetry ? (it) => setRetried([it]) : undefined,
        )}
        keyOf={keyOf}
        sort={sortOf(query)}
        selected={new Set(selected.keys())}
        onSelect={offersRetry ? select : undefined}
      >
        {selected.size > 0 && <span>· {count(selected.size)} selected</span>}
        {isCapped && <span class="warned">This is the limit of one retry; more match.</span>}
        {offersRetry && !isCapped && selected.size < (list.data?.page.totalItems ?? 0) && (
          <Button disabled={selectAll.isPending} onClick={() => selectAll.mutate()}>
            Select all
          </Button>
        )}
        {selectAll.isPending && <span>Selecting…</span>}
        {selected.size > 0 && (
          <>
            <Button onClick={() => setSelected(new Map())}>Clear selection</Button>
            <Button class="main end" onClick={retrySelected}>
              Retry selected
            </Button>
          </>
        )}
      </PagedList>
      {retried && (
        <RetryDialog
          selected={retried}
          onClose={(wasStarted) => {
            if (wasStarted) setSelected(new Map());
            setRetried(undefined);
          }}
        />
      )}
    </>
  );
}
