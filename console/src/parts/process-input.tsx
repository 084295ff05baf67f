/** An input for a process id, which suggests deployed processes while the user types. */
import { useQuery } from "@tanstack/preact-query";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { suggestProcesses } from "../api/ask.ts";
import { optionsOf } from "./form.tsx";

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
    queryFn: ({ signal }) => suggestProcesses(typed, tenant, signal),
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
      <datalist id={list}>{optionsOf(names)}</datalist>
    </>
  );
}
