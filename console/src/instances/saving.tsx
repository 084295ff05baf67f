/** Filters under names of one's own, in this browser. */
import { useRef, useState } from "preact/hooks";
import { BASE } from "../address.ts";
import { Button, CrossButton, Failed, Nothing } from "../parts/small.tsx";
import { browserStorage } from "../storage.ts";
import { type Saved as Filters, forget, read, remember } from "./saved.ts";

interface Props {
  /** The parameters of the list as it is. */
  text: string;
  /** The path of the list. */
  page?: string;
  storageKey?: string;
}

const stored = (key: string): Filters => read(browserStorage.get(key) ?? null);

export function Saved({ text, page = "instances", storageKey = "skep-filters" }: Props) {
  const [saved, setSaved] = useState(() => stored(storageKey));
  const [name, setName] = useState("");
  const [error, setError] = useState<Error>();
  const menu = useRef<HTMLDetailsElement>(null);
  const close = () => {
    menu.current?.removeAttribute("open");
    menu.current?.querySelector("summary")?.focus();
  };
  // Another tab may have changed them.
  const keep = (change: (now: Filters) => Filters) => {
    const next = change(stored(storageKey));
    menu.current?.querySelector("input")?.focus();
    const fault = browserStorage.set(storageKey, JSON.stringify(next));
    if (!fault) setSaved(next);
    setError(
      fault &&
        new Error(`Not saved: this browser's storage is ${fault}. Bookmark the page instead.`),
    );
  };
  const save = () => {
    if (name.trim() === "") return;
    keep((now) => remember(now, name.trim(), text));
    setName("");
  };
  return (
    <details
      class="menu"
      name="menu"
      ref={menu}
      onKeyDown={(event) => event.key === "Escape" && close()}
    >
      <summary class="button">Saved filters</summary>
      <div class="sheet padded stack">
        {saved.length === 0 && <Nothing>No saved filters in this browser.</Nothing>}
        {saved.map((it) => (
          <span class="row" key={it.name}>
            <a href={`${BASE}/${page}${it.query === "" ? "" : `?${it.query}`}`} onClick={close}>
              {it.name}
            </a>
            <span class="end" />
            <CrossButton
              label={`Delete filter ${it.name}`}
              onClick={() => keep((now) => forget(now, it.name))}
            />
          </span>
        ))}
        <span class="row">
          <input
            aria-label="Filter name"
            placeholder="Refunds over 500"
            size={18}
            value={name}
            onInput={(event) => setName(event.currentTarget.value)}
            onKeyDown={(event) => event.key === "Enter" && save()}
          />
          <Button onClick={save}>Save filter</Button>
        </span>
        <Failed error={error} />
      </div>
    </details>
  );
}
