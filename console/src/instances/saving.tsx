/** Filters under names of one's own, in this browser. */
import { useState } from "preact/hooks";
import { BASE } from "../address.ts";
import { Icon } from "../parts/icon.tsx";
import { Nothing } from "../parts/small.tsx";
import { type Saved as Filters, forget, read, remember } from "./saved.ts";

const KEY = "skep-filters";

/** `text`: the parameters of the list as it is. */
export function Saved({ text }: { text: string }) {
  const [saved, setSaved] = useState<Filters>(() => read(localStorage.getItem(KEY)));
  const [name, setName] = useState("");
  const keep = (next: Filters) => {
    localStorage.setItem(KEY, JSON.stringify(next));
    setSaved(next);
  };
  const save = () => {
    if (name.trim() === "") return;
    keep(remember(saved, name.trim(), text));
    setName("");
  };
  return (
    <details class="menu" name="menu">
      <summary class="button">Saved filters</summary>
      <div class="sheet padded stack">
        {saved.length === 0 && <Nothing>No saved filters in this browser.</Nothing>}
        {saved.map((it) => (
          <span class="row" key={it.name}>
            <a href={`${BASE}/instances${it.query === "" ? "" : `?${it.query}`}`}>{it.name}</a>
            <span class="end" />
            <button
              type="button"
              class="bare"
              aria-label={`Delete filter ${it.name}`}
              onClick={() => keep(forget(saved, it.name))}
            >
              <Icon name="close" />
            </button>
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
          <button type="button" onClick={save}>
            Save filter
          </button>
        </span>
      </div>
    </details>
  );
}
