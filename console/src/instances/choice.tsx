/** What the list shows: columns and variables to choose. */
import { useState } from "preact/hooks";
import { change } from "../address.ts";
import { Button, CrossButton } from "../parts/small.tsx";
import { OPTIONAL, type Optional, type Shown, VARIABLES_MAX, writeShown } from "./shown.ts";

export function Choice({ shown }: { shown: Shown }) {
  const [name, setName] = useState("");
  const show = (changes: Partial<Shown>) => change(writeShown({ ...shown, ...changes }));
  const toggle = (id: Optional) =>
    show({
      columns: shown.columns.includes(id)
        ? shown.columns.filter((it) => it !== id)
        : [...shown.columns, id],
    });
  const add = () => {
    const wanted = name.trim();
    if (wanted !== "") show({ variables: [...new Set([...shown.variables, wanted])] });
    setName("");
  };
  return (
    <details class="menu" name="menu">
      <summary class="button">Columns</summary>
      <div class="sheet padded stack">
        {(Object.keys(OPTIONAL) as Optional[]).map((id) => (
          <label class="row" key={id}>
            <input
              type="checkbox"
              checked={shown.columns.includes(id)}
              onChange={() => toggle(id)}
            />
            {OPTIONAL[id]}
          </label>
        ))}
        {shown.variables.map((variable) => (
          <span class="row" key={variable}>
            <CrossButton
              label={`Remove column ${variable}`}
              onClick={() => show({ variables: shown.variables.filter((it) => it !== variable) })}
            />
            {variable}
          </span>
        ))}
        {shown.variables.length < VARIABLES_MAX && (
          <span class="row">
            <input
              aria-label="Variable name"
              placeholder="total"
              size={14}
              value={name}
              onInput={(event) => setName(event.currentTarget.value)}
              onKeyDown={(event) => event.key === "Enter" && add()}
            />
            <Button onClick={add}>Add variable</Button>
          </span>
        )}
      </div>
    </details>
  );
}
