/** The latest versions of process or decision definitions, with a search by ID. */
import type { ComponentChildren } from "preact";
import { TenantFilter, useTenantFilter } from "../access/tenants.tsx";
import { change, usePlace } from "../address.ts";
import { usePaged } from "../api/paging.ts";
import { Empty } from "../cluster/health.tsx";
import { escaped } from "../search/condition.ts";
import { Csv } from "./csv.tsx";
import { MorePages } from "./more.tsx";
import { Failed, Loading } from "./small.tsx";
import { type Column, Table } from "./table.tsx";

interface Props<T> {
  label: string;
  /** The list's name in API paths. */
  list: string;
  /** The field that holds the ID. */
  id: string;
  columns: readonly Column<T>[];
  keyOf: (row: T) => string;
  /** Shown when the list is empty. */
  hint: ComponentChildren;
}

export function DefinitionList<T>({ label, list, id, columns, keyOf, hint }: Props<T>) {
  const text = usePlace().query.get("find") ?? "";
  const like = text.trim() && { [id]: { $like: `*${escaped(text.trim())}*` } };
  const search = {
    filter: { isLatestVersion: true, tenantId: useTenantFilter(), ...like },
    sort: [{ field: id, order: "ASC" }],
  };
  const found = usePaged<T>(["definitions"], `/v2/${list}/search`, search);
  return (
    <>
      <p class="padded row">
        <input
          type="search"
          aria-label={`Find ${label}`}
          placeholder="Search by ID"
          value={text}
          onInput={(event) => change({ find: event.currentTarget.value })}
        />
        <TenantFilter class="row quiet" />
        <span class="end" />
        <Csv list={list} search={search} />
      </p>
      <Failed error={found.error} />
      {found.isPending && !found.error && <Loading />}
      {found.data && found.data.items.length > 0 && (
        <Table label={label} rows={found.data.items} columns={columns} keyOf={keyOf} />
      )}
      {found.data?.items.length === 0 && (
        <Empty what={`${label.toLowerCase()}${text && " with this ID"}`}>{hint}</Empty>
      )}
      <MorePages list={found} what={label.toLowerCase()} />
    </>
  );
}
