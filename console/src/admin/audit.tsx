/** The audit log: who did what, when, from where, and with which result. */

import type { ComponentChildren } from "preact";
import { useAccess } from "../access/context.ts";
import { narrowTenantColumns, TenantFilter } from "../access/tenants.tsx";
import { change, changed, usePlace } from "../address.ts";
import { usePaged } from "../api/paging.ts";
import type { AuditLog as Entry } from "../api/schema.ts";
import { Empty } from "../cluster/health.tsx";
import { fullMoment, words } from "../format.ts";
import { Csv } from "../parts/csv.tsx";
import { Dialog } from "../parts/dialog.tsx";
import { enumOptions, FilterBar, SelectFilter, TextFilter, TimeFilter } from "../parts/filter.tsx";
import { Icon } from "../parts/icon.tsx";
import { MorePages } from "../parts/more.tsx";
import { Button, Failed, Loading, Pairs, Time } from "../parts/small.tsx";
import { type Column, Table } from "../parts/table.tsx";
import { PersonFilter } from "../people/filter.tsx";
import { PersonName } from "../people/name.tsx";
import { AUDIT_FIELDS, auditSearch } from "./audit-filter.ts";
import { cell } from "./list.tsx";

const COLUMNS: readonly Column<Entry>[] = [
  {
    title: "Time",
    sort: "time",
    cell: (it) => (
      <a href={changed({ entry: it.auditLogKey })}>
        <Time at={it.timestamp} />
      </a>
    ),
  },
  {
    title: "Actor",
    cell: ({ actorId, actorType }) => {
      if (!actorId) return <span class="quiet">{words(actorType ?? "")}</span>;
      return actorType === "USER" ? <PersonName username={actorId} /> : cell(actorId);
    },
  },
  { title: "Category", kind: "narrow", cell: (it) => words(it.category) },
  {
    title: "Action",
    cell: (it) => `${it.action}${it.count > 1 ? ` (${it.count} times)` : ""}`,
  },
  {
    title: "Entity",
    kind: "narrow",
    cell: ({ entityType, entityKey }) =>
      entityType === "USER" && entityKey ? (
        <>
          User <PersonName username={entityKey} isPlain />
        </>
      ) : (
        cell(`${words(entityType ?? "")} ${entityKey ?? ""}`)
      ),
  },
  {
    title: "Result",
    cell: ({ result }) => {
      const icon = result === "SUCCESS" ? "done" : "incident";
      return (
        <span class={`state ${icon}`}>
          <Icon name={icon} /> {words(result)}
        </span>
      );
    },
  },
  { title: "Reason", kind: "narrow", cell: (it) => cell(it.reason) },
  { title: "Source", kind: "narrow", cell: (it) => cell(it.sourceAddress) },
];

export function AuditLog() {
  const access = useAccess();
  const { query } = usePlace();
  const search = auditSearch(query);
  const found = usePaged<Entry>(["admin"], "/v2/audit-logs/search", search);
  const rows = found.data?.items;
  const opened = rows?.find((it) => it.auditLogKey === query.get("entry"));
  return (
    <>
      <FilterBar>
        <TimeFilter name="from" title="From" />
        <TimeFilter name="to" title="Before" />
        {AUDIT_FIELDS.map(({ options, isPerson, ...field }) =>
          options ? (
            <SelectFilter key={field.name} {...field} options={enumOptions(options)} />
          ) : isPerson ? (
            <PersonFilter key={field.name} {...field} />
          ) : (
            <TextFilter key={field.name} {...field} />
          ),
        )}
        <TenantFilter />
        <span class="end row">
          <Button disabled={found.isFetching} onClick={() => found.refetch()}>
            Refresh
          </Button>
          <Csv list="audit-logs" search={search} />
        </span>
      </FilterBar>
      <Failed error={found.error} />
      {found.isLoading && <Loading />}
      {rows && (
        <section class="sheet audit-log">
          <Table
            label="Audit log"
            rows={rows}
            columns={[...COLUMNS, ...narrowTenantColumns(access)]}
            keyOf={(it) => it.auditLogKey}
            sort={query.get("sort") ?? "-time"}
          />
          {rows.length === 0 && <Empty what="matching entries" />}
          <MorePages list={found} what="entries" />
        </section>
      )}
      {opened && (
        <Dialog title="Audit log entry" onClose={() => change({ entry: "" })}>
          <Pairs of={factsOf(opened)} />
        </Dialog>
      )}
    </>
  );
}

/** Whether this field of the entry holds a username. */
const isUsername = (entry: Entry, name: string): boolean =>
  ({
    actorId: entry.actorType,
    entityKey: entry.entityType,
    relatedEntityKey: entry.relatedEntityType,
  })[name] === "USER";

const factsOf = (entry: Entry) =>
  Object.entries(entry)
    .filter(([, value]) => value !== null && value !== "")
    .map(([name, value]): [string, ComponentChildren] => [
      words(name.replace(/[A-Z]/g, " $&")),
      name === "timestamp" ? (
        fullMoment(entry.timestamp)
      ) : isUsername(entry, name) ? (
        <PersonName username={String(value)} />
      ) : (
        String(value)
      ),
    ]);
