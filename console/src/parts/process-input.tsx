/** An input for a process id, which suggests deployed processes while the user types. */
import { useQuery } from "@tanstack/preact-query";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { post } from "../api/client.ts";
import type { Definition, Found } from "../api/types.ts";
import { escaped } from "../search/condition.ts";

/** Typing narrows the suggestions, and any id can be entered. */
const SUGGESTIONS_MAX = 50;

interface Props {
  label: string;
  value: string;
  tenant: string | undefined;
  placeholder: string;
  onChange: (process: string) => void;
}

export function ProcessInput({ label, value, tenant, placeholder, onChange }: Props) {
  const list = useId();
  const [typed, setTyped] = useState(value);
  const applied = useRef(value);
  const apply = (process: string) => {
    if (process === applied.current) return;
    applied.current = process;
    onChange(process);
  };
  // Only a value from elsewhere replaces the text: the user may have typed on since `apply`.
  useLayoutEffect(() => {
    if (value !== applied.current) setTyped(value);
    applied.current = value;
  }, [value]);
  const { data } = useQuery({
    queryKey: ["process-suggestions", typed, tenant],
    queryFn: ({ signal }) => {
      const like = typed && { processDefinitionId: { $like: `*${escaped(typed)}*` } };
      const search = {
        filter: { isLatestVersion: true, tenantId: tenant, ...like },
        sort: [{ field: "processDefinitionId", order: "ASC" }],
        page: { limit: SUGGESTIONS_MAX },
      };
      return post<Found<Definition>>("/v2/process-definitions/search", search, signal);
    },
    enabled: useAccess().canProcess("READ_PROCESS_DEFINITION"),
    placeholderData: (before) => before,
  });
  const names = new Map(data?.items.map((it) => [it.processDefinitionId, it.name]));
  // A deployed id applies without Enter, also if it was pasted before its suggestion arrived.
  const isComplete = typed === "" || names.has(typed);
  useLayoutEffect(() => {
    if (isComplete) apply(typed);
  }, [typed, isComplete]);
  return (
    <>
      <label class="field">
        {label}
        <input
          list={list}
          value={typed}
          placeholder={placeholder}
          size={22}
          onInput={(event) => setTyped(event.currentTarget.value)}
          onChange={(event) => apply(event.currentTarget.value.trim())}
        />
      </label>
      <datalist id={list}>
        {[...names].map(([id, name]) => (
          <option key={id} value={id}>
            {name}
          </option>
        ))}
      </datalist>
    </>
  );
}
