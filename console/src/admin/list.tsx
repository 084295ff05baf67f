/** A paged list with a text search, for entities and for members. */

import { useQuery } from "@tanstack/preact-query";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { change, usePlace } from "../address.ts";
import { isPartial, type Search, usePaged } from "../api/paging.ts";
import type { People } from "../api/schema.ts";
import { Empty } from "../cluster/health.tsx";
import { count } from "../format.ts";
import { MorePages } from "../parts/more.tsx";
import { Button, Failed, Loading } from "../parts/small.tsx";
import { type Column, Table } from "../parts/table.tsx";
import { searchQuery } from "../people/directory.ts";
import { PersonName } from "../people/name.tsx";
import { apiPath, idOf, pageOf, SEARCHED_MAX, searchOf, useMatches } from "./api.ts";
import { type Entity, type Field, isPerson, type Row, textOf } from "./entities.ts";
import { EntityDialog } from "./form.tsx";

interface Props {
  label: string;
  path: string;
  search: Search;
  columns: readonly Column<Row>[];
  keyOf: (row: Row) => string;
  /** The URL parameter that holds the search text. */
  parameter: string;
  /** Rows have usernames, so the search covers display names too. */
  hasPeople: boolean;
  /** Buttons beside the search field. */
  children: ComponentChildren;
}

const usernamesOf = ({ items }: People) => items.map((it) => it.username);

export function SearchableList({
  label,
  path,
  search,
  columns,
  keyOf,
  parameter,
  hasPeople,
  children,
}: Props) {
  const text = usePlace().query.get(parameter) ?? "";
  const isSearching = text.trim() !== "";
  const paged = usePaged<Row>(["admin"], path, search, { enabled: !isSearching });
  const people = useQuery({
    ...searchQuery({ text: text.trim() }),
    enabled: hasPeople && isSearching,
    select: usernamesOf,
  });
  const matches = useMatches(path, search, text, isSearching, hasPeople ? people.data : undefined);
  const rows = isSearching ? matches.rows : paged.data?.items;
  const error = isSearching ? matches.all.error : paged.error;
  const what = label.toLowerCase();
  return (
    <>
      <div class="padded row">
        <input
          type="search"
          aria-label={`Find ${what}`}
          placeholder="find"
          value={text}
          onInput={(event) => change({ [parameter]: event.currentTarget.value })}
        />
        {isSearching && rows && <span role="status">{count(rows.length)} found</span>}
        {isSearching && matches.all.data && isPartial(matches.all.data) && (
          <span class="warned">Only the first {count(SEARCHED_MAX)} were searched.</span>
        )}
        <span class="end" />
        {children}
      </div>
      <Failed error={error} />
      {!rows && !error && <Loading />}
      {rows && rows.length > 0 && (
        <div class="entities">
          <Table label={label} rows={rows} columns={columns} keyOf={keyOf} />
        </div>
      )}
      {rows?.length === 0 && <Empty what={isSearching ? `matching ${what}` : what} />}
      {!isSearching && <MorePages list={paged} what={what} />}
    </>
  );
}

export const cell = (value: Row[string]): ComponentChildren => (
  <span title={textOf(value)}>{textOf(value)}</span>
);

export const fieldCell = (field: Field, row: Row): ComponentChildren =>
  isPerson(field, row) && row[field.name] !== "*" ? (
    <PersonName username={textOf(row[field.name])} />
  ) : (
    cell(row[field.name])
  );

/** `preset` filters the list and prefills the form for a new entity. */
export function EntityList({ entity, preset }: { entity: Entity; preset?: Row }) {
  const access = useAccess();
  const [isCreating, setIsCreating] = useState(false);
  const shown = entity.fields.filter((it) => it.type !== "password" && !preset?.[it.name]);
  const columns = shown.map(
    (field, at): Column<Row> => ({
      title: field.title,
      ...(field.isOptional && { kind: "narrow" }),
      ...(field.type === "checkboxes" && { kind: "wide" }),
      cell: (row) =>
        at > 0 ? (
          fieldCell(field, row)
        ) : (
          <>
            <a href={pageOf(entity.path, idOf(entity, row))}>{cell(row[field.name])}</a>
            {entity.isBuiltIn?.(row) && <span class="count">built-in</span>}
          </>
        ),
    }),
  );
  const canCreate =
    access.canAny(`${entity.resource}:CREATE`) &&
    !(preset && entity.isBuiltIn?.(preset)) &&
    (entity.path !== "users" || access.storesUsers);
  return (
    <>
      <SearchableList
        label={entity.title}
        path={apiPath(entity.path, "search")}
        search={searchOf(shown[0]?.name ?? entity.id, preset)}
        columns={columns}
        keyOf={(row) => idOf(entity, row)}
        parameter="find"
        hasPeople={entity.path === "authorizations"}
      >
        {canCreate && (
          <Button class={preset ? "" : "main"} onClick={() => setIsCreating(true)}>
            Create {entity.singular}
          </Button>
        )}
      </SearchableList>
      {isCreating && (
        <EntityDialog
          entity={entity}
          mode="create"
          row={preset}
          onClose={() => setIsCreating(false)}
        />
      )}
    </>
  );
}
