/** The row of filters above the list. */

import { useQuery } from "@tanstack/preact-query";
import { useId, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { TenantFilter } from "../access/tenants.tsx";
import { change } from "../address.ts";
import { suggestProcesses, useVersions, versionLabel } from "../api/ask.ts";
import { fromDateInput, fullMoment } from "../format.ts";
import { useErrorMessage } from "../home/causes.ts";
import { FilterBar } from "../parts/filter.tsx";
import { optionsOf, SelectField } from "../parts/form.tsx";
import { Button, CrossButton } from "../parts/small.tsx";
import { type Filter, STATES } from "./filter.ts";

export function Filters({
  filter,
  elementName,
}: {
  filter: Filter;
  elementName: (id: string) => string;
}) {
  const versions = useVersions(filter.process, filter.tenant || undefined).data ?? [];
  // Tenants count versions separately, so a number may occur several times.
  const byNumber = Map.groupBy(versions, (it) => it.version);
  const canList = useAccess().canProcess("READ_PROCESS_DEFINITION", filter.process);
  return (
    <FilterBar>
      <TenantFilter resets={{ version: "", element: "" }} />
      <ProcessField value={filter.process} tenant={filter.tenant} />
      {filter.process !== "" && (canList || filter.version !== "") && (
        <SelectField
          label="Version"
          value={filter.version}
          options={[...byNumber].map(([version, [it, other]]) => [
            version,
            it && !other ? versionLabel(it) : version,
          ])}
          onChange={(version) => change({ version })}
        >
          <option value="">all</option>
          {!canList && <option>{filter.version}</option>}
        </SelectField>
      )}
      <SelectField
        label="State"
        value={filter.state}
        options={Object.entries(STATES)}
        onChange={(state) => change({ state })}
      />
      <Chips filter={filter} elementName={elementName} />
      <MoreFilter where={filter.where} />
    </FilterBar>
  );
}

/** A process by its id; the names of those that are deployed are offered while one types. */
export function ProcessField({ value, tenant }: { value: string; tenant: string }) {
  const list = useId();
  const [typed, setTyped] = useState(value);
  const offered = useQuery({
    queryKey: ["processes-named", typed, tenant],
    queryFn: ({ signal }) => suggestProcesses(typed, tenant || undefined, signal),
    enabled: useAccess().canProcess("READ_PROCESS_DEFINITION"),
    placeholderData: (before) => before,
  });
  const names = new Map(offered.data?.items.map((it) => [it.processDefinitionId, it.name ?? ""]));
  const apply = (process: string) => change({ process, version: "", element: "" });
  return (
    <label class="field">
      Process
      <input
        key={value}
        list={list}
        defaultValue={value}
        placeholder="all"
        size={26}
        onInput={(event) => {
          const text = event.currentTarget.value;
          setTyped(text);
          if (names.has(text) || text === "") apply(text);
        }}
        onChange={(event) =>
          event.currentTarget.value !== value && apply(event.currentTarget.value)
        }
      />
      <datalist id={list}>{optionsOf(names)}</datalist>
    </label>
  );
}

function Chips({ filter, elementName }: { filter: Filter; elementName: (id: string) => string }) {
  const message = useErrorMessage("error", filter.error);
  const cause = useErrorMessage("cause", filter.cause);
  const chips: [what: string, text: string, without: Parameters<typeof change>[0]][] = [];
  if (filter.element) chips.push(["element:", elementName(filter.element), { element: "" }]);
  if (filter.cause) chips.push(["error:", cause, { cause: "" }]);
  if (filter.business) chips.push(["business ID:", filter.business, { business: "" }]);
  if (filter.error) chips.push(["error:", message, { error: "" }]);
  if (filter.parent) chips.push(["parent instance:", filter.parent, { parent: "" }]);
  if (filter.from) chips.push(["started from", fullMoment(filter.from), { from: "" }]);
  if (filter.to) chips.push(["started before", fullMoment(filter.to), { to: "" }]);
  for (const one of filter.where)
    chips.push(["", one, { where: filter.where.filter((other) => other !== one) }]);
  return (
    <>
      {chips.map(([what, text, without]) => (
        <span class="chip" key={`${what} ${text}`}>
          {what} {text}
          <CrossButton label={`Remove filter ${what} ${text}`} onClick={() => change(without)} />
        </span>
      ))}
    </>
  );
}

const MORE = {
  where: { title: "variable", hint: "amount >= 10" },
  business: { title: "business ID", hint: "order-47*" },
  element: { title: "element ID", hint: "payment" },
  from: { title: "started from", hint: "2026-01-31" },
  to: { title: "started before", hint: "2026-02-01" },
  parent: { title: "parent instance key", hint: "2251799813690021" },
} as const;

function MoreFilter({ where }: { where: readonly string[] }) {
  const [kind, setKind] = useState<keyof typeof MORE>("where");
  const [text, setText] = useState("");
  const isDate = kind === "from" || kind === "to";
  const add = () => {
    // The URL holds an instant, so that a link means the same in every time zone.
    const value = isDate ? fromDateInput(text) : text.trim();
    if (value === "") return;
    change({ [kind]: kind === "where" ? [...where, value] : value });
    setText("");
  };
  return (
    <div class="field more">
      <span class="row">
        <select
          aria-label="Filter by"
          value={kind}
          onChange={(event) => setKind(event.currentTarget.value as typeof kind)}
        >
          {optionsOf(Object.entries(MORE).map(([id, { title }]) => [id, title]))}
        </select>
        <input
          {...(isDate ? { type: "date" as const } : {})}
          aria-label={`Value: ${MORE[kind].title}`}
          placeholder={MORE[kind].hint}
          value={text}
          size={18}
          onInput={(event) => setText(event.currentTarget.value)}
          onKeyDown={(event) => event.key === "Enter" && add()}
        />
        <Button onClick={add}>Apply filter</Button>
      </span>
    </div>
  );
}
