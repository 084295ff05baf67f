/** The row of filters above the list. */

import { useQuery } from "@tanstack/preact-query";
import { useId, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { TenantFilter } from "../access/tenants.tsx";
import { change } from "../address.ts";
import { useVersions } from "../api/ask.ts";
import { post } from "../api/client.ts";
import type { Definition, ErrorCount, Found } from "../api/types.ts";
import { fromDateInput, fullMoment } from "../format.ts";
import { Icon } from "../parts/icon.tsx";
import { escaped } from "../search/condition.ts";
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
    <form class="row filters" aria-label="Filter" onSubmit={(event) => event.preventDefault()}>
      <TenantFilter resets={{ version: "", element: "" }} />
      <ProcessField value={filter.process} tenant={filter.tenant} />
      {filter.process !== "" && (canList || filter.version !== "") && (
        <label class="field">
          Version
          <select
            value={filter.version}
            onChange={(event) => change({ version: event.currentTarget.value })}
          >
            <option value="">all</option>
            {!canList && <option>{filter.version}</option>}
            {[...byNumber].map(([version, [it, other]]) => (
              <option key={version} value={String(version)}>
                {version}
                {it?.versionTag && !other ? ` (${it.versionTag})` : ""}
              </option>
            ))}
          </select>
        </label>
      )}
      <label class="field">
        State
        <select
          value={filter.state}
          onChange={(event) => change({ state: event.currentTarget.value })}
        >
          {Object.entries(STATES).map(([state, title]) => (
            <option key={state} value={state}>
              {title}
            </option>
          ))}
        </select>
      </label>
      <Chips filter={filter} elementName={elementName} />
      <MoreFilter where={filter.where} />
    </form>
  );
}

/** A process by its id; the names of those that are deployed are offered while one types. */
function ProcessField({ value, tenant }: { value: string; tenant: string }) {
  const list = useId();
  const [typed, setTyped] = useState(value);
  const offered = useQuery({
    queryKey: ["processes-named", typed, tenant],
    queryFn: ({ signal }) =>
      post<Found<Definition>>(
        "/v2/process-definitions/search",
        {
          filter: {
            isLatestVersion: true,
            ...(tenant && { tenantId: tenant }),
            ...(typed && { processDefinitionId: { $like: `*${escaped(typed)}*` } }),
          },
          sort: [{ field: "processDefinitionId", order: "ASC" }],
          page: { limit: 50 },
        },
        signal,
      ),
    enabled: useAccess().canProcess("READ_PROCESS_DEFINITION"),
    placeholderData: (before) => before,
  });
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
          if (offered.data?.items.some((it) => it.processDefinitionId === text) || text === "")
            apply(text);
        }}
        onChange={(event) =>
          event.currentTarget.value !== value && apply(event.currentTarget.value)
        }
      />
      <datalist id={list}>
        {[...new Map(offered.data?.items.map((it) => [it.processDefinitionId, it.name]))].map(
          ([id, name]) => (
            <option key={id} value={id}>
              {name ?? ""}
            </option>
          ),
        )}
      </datalist>
    </label>
  );
}

const MESSAGE_CHARS_MAX = 80;

/** The start of the incident message that has this hash. */
function useErrorMessage(hash: string): string {
  const { data, isPending } = useQuery({
    queryKey: ["error-message", hash],
    queryFn: ({ signal }) =>
      post<Found<ErrorCount>>(
        "/v2/incidents/statistics/process-instances-by-error",
        { filter: { errorHashCode: Number(hash) } },
        signal,
      ),
    enabled: /^-?\d+$/.test(hash),
    // The chip keeps its text when the last such incident is resolved.
    staleTime: Number.POSITIVE_INFINITY,
  });
  if (!data) return isPending ? "…" : "unknown";
  const message = data.items[0]?.errorMessage ?? "no open incident has it";
  return message.length > MESSAGE_CHARS_MAX ? `${message.slice(0, MESSAGE_CHARS_MAX)}…` : message;
}

function Chips({ filter, elementName }: { filter: Filter; elementName: (id: string) => string }) {
  const message = useErrorMessage(filter.error);
  const chips: [what: string, text: string, without: Parameters<typeof change>[0]][] = [];
  if (filter.element) chips.push(["at", elementName(filter.element), { element: "" }]);
  if (filter.business) chips.push(["business id", filter.business, { business: "" }]);
  if (filter.error) chips.push(["error:", message, { error: "" }]);
  if (filter.parent) chips.push(["called by", filter.parent, { parent: "" }]);
  if (filter.from) chips.push(["started from", fullMoment(filter.from), { from: "" }]);
  if (filter.to) chips.push(["started before", fullMoment(filter.to), { to: "" }]);
  for (const one of filter.where)
    chips.push(["", one, { where: filter.where.filter((other) => other !== one) }]);
  return (
    <>
      {chips.map(([what, text, without]) => (
        <span class="chip" key={`${what} ${text}`}>
          {what} {text}
          <button
            type="button"
            class="bare"
            aria-label={`Without ${what} ${text}`}
            onClick={() => change(without)}
          >
            <Icon name="close" />
          </button>
        </span>
      ))}
    </>
  );
}

const MORE = {
  where: { title: "variable", hint: "amount >= 10" },
  business: { title: "business id", hint: "order-47*" },
  element: { title: "id of an element", hint: "payment" },
  from: { title: "started from", hint: "2026-01-31" },
  to: { title: "started before", hint: "2026-02-01" },
  parent: { title: "key of the caller", hint: "2251799813690021" },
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
          {Object.entries(MORE).map(([id, { title }]) => (
            <option key={id} value={id}>
              {title}
            </option>
          ))}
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
        <button type="button" onClick={add}>
          Filter
        </button>
      </span>
    </div>
  );
}
