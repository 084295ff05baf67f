/** The audit log: who did what, when, from where, and with which result. */
import { useEffect, useId, useRef } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { TenantFilter, tenantColumns } from "../access/tenants.tsx";
import { change, changed, usePlace } from "../address.ts";
import { usePaged } from "../api/paging.ts";
import { Empty } from "../cluster/health.tsx";
import { fromDateInput, fullMoment, toDateTimeInput, words } from "../format.ts";
import { Csv } from "../parts/csv.tsx";
import { Dialog } from "../parts/dialog.tsx";
import { Icon } from "../parts/icon.tsx";
import { MorePages } from "../parts/more.tsx";
import { Failed, Loading, Time } from "../parts/small.tsx";
import { type Column, Table } from "../parts/table.tsx";
import { AUDIT_FIELDS, type AuditField, auditSearch } from "./audit-filter.ts";
import { cell } from "./list.tsx";

interface Entry {
  auditLogKey: string;
  timestamp: string;
  actorId: string | null;
  actorType: string | null;
  category: string;
  action: string;
  count: number;
  entityType: string | null;
  entityKey: string | null;
  result: "SUCCESS" | "FAIL";
  tenantId: string | null;
  sourceAddress: string | null;
  reason: string | null;
}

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
    cell: (it) =>
      it.actorId ? cell(it.actorId) : <span class="quiet">{words(it.actorType ?? "")}</span>,
  },
  { title: "Category", kind: "narrow", cell: (it) => words(it.category) },
  {
    title: "Action",
    cell: (it) => `${it.action}${it.count > 1 ? ` (${it.count} times)` : ""}`,
  },
  {
    title: "Entity",
    kind: "narrow",
    cell: (it) => cell(`${words(it.entityType ?? "")} ${it.entityKey ?? ""}`),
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
      <form
        class="row audit-filter"
        aria-label="Filter"
        onSubmit={(event) => event.preventDefault()}
      >
        <TimeFilter name="from" title="From" value={query.get("from")} />
        <TimeFilter name="to" title="Before" value={query.get("to")} />
        {AUDIT_FIELDS.map((field) => (
          <FieldFilter key={field.name} field={field} value={query.get(field.name) ?? ""} />
        ))}
        <TenantFilter />
        <span class="end row">
          <button type="button" disabled={found.isFetching} onClick={() => found.refetch()}>
            Refresh
          </button>
          <Csv list="audit-logs" search={search} />
        </span>
      </form>
      <Failed error={found.error} />
      {found.isLoading && <Loading />}
      {rows && (
        <section class="sheet">
          <Table
            label="Audit log"
            rows={rows}
            columns={[
              ...COLUMNS,
              ...tenantColumns(access).map((it) => ({ ...it, kind: "narrow" as const })),
            ]}
            keyOf={(it) => it.auditLogKey}
            sort={query.get("sort") ?? "-time"}
          />
          {rows.length === 0 && <Empty what="matching entries" />}
          <MorePages list={found} what="entries" />
        </section>
      )}
      {opened && (
        <Dialog title="Audit log entry" onClose={() => change({ entry: "" })}>
          <dl class="pairs">
            {Object.entries(opened)
              .filter(([, value]) => value !== null && value !== "")
              .map(([name, value]) => (
                <div key={name}>
                  <dt>{words(name.replace(/[A-Z]/g, " $&"))}</dt>
                  <dd>{name === "timestamp" ? fullMoment(opened.timestamp) : String(value)}</dd>
                </div>
              ))}
          </dl>
        </Dialog>
      )}
    </>
  );
}

/** Sets an input only when the URL's value changes, so that a render does not undo what is being typed. */
function useSynced(value: string) {
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => {
    if (input.current && input.current.value !== value) input.current.value = value;
  }, [value]);
  return input;
}

/** The URL holds an instant, so that a link means the same in every time zone. */
function TimeFilter({ name, title, value }: { name: string; title: string; value: string | null }) {
  return (
    <label class="field">
      {title}
      <input
        type="datetime-local"
        ref={useSynced(toDateTimeInput(value))}
        onChange={(event) => change({ [name]: fromDateInput(event.currentTarget.value) })}
      />
    </label>
  );
}

function FieldFilter({
  field: { name, title, options },
  value,
}: {
  field: AuditField;
  value: string;
}) {
  const id = useId();
  const input = useSynced(value);
  const apply = (event: { currentTarget: { value: string } }) =>
    change({ [name]: event.currentTarget.value.trim() });
  return (
    <label class="field" for={id}>
      {title}
      {options ? (
        <select id={id} value={value} onChange={apply}>
          <option value="">all</option>
          {options.map((it) => (
            <option key={it} value={it}>
              {words(it)}
            </option>
          ))}
        </select>
      ) : (
        <input id={id} ref={input} size={12} placeholder="all" onChange={apply} />
      )}
    </label>
  );
}
