/** The inputs for variables that are set before a retry, each with its current value and a preview. */
import { count } from "../format.ts";
import { optionsOf } from "../parts/form.tsx";
import { Button, Failed } from "../parts/small.tsx";
import { TYPES, typeOf, typesOf, type ValueType } from "./typed-value.ts";
import type { Fix, FixDraft, FixRow } from "./use-fixes.ts";

const VALUES_SHOWN = 3;
const CHARS_SHOWN = 500;

export function Fixes({ draft }: { draft: FixDraft }) {
  return (
    <div class="stack">
      {draft.rows.map((row, at) => (
        <div key={at}>
          <Inputs row={row} onChange={(fix) => draft.change(at, fix)} />
          <Preview row={row} />
        </div>
      ))}
      <Failed error={draft.error}>The current values are unknown, so choose each type.</Failed>
      {draft.rows.length > 0 && (
        <p class="quiet">
          An existing variable is updated in its own scope. A new one is created in the process
          instance. {draft.caveat}
        </p>
      )}
      <div>
        <Button onClick={draft.add}>Set a variable</Button>
      </div>
    </div>
  );
}

function Inputs({ row, onChange }: { row: FixRow; onChange: (fix: Partial<Fix>) => void }) {
  const name = row.name || "the variable";
  return (
    <div class="fix">
      <input
        aria-label="Variable"
        placeholder="name"
        value={row.name}
        onInput={(event) => onChange({ name: event.currentTarget.value })}
      />
      <span>=</span>
      <input
        aria-label={`Value of ${name}`}
        placeholder="unchanged"
        value={row.text}
        onInput={(event) => onChange({ text: event.currentTarget.value })}
      />
      <select
        aria-label={`Type of ${name}`}
        value={row.type ?? ""}
        onChange={(event) => {
          const chosen = event.currentTarget.value as ValueType;
          onChange({ chosen, ...(chosen === "null" && { text: "null" }) });
        }}
      >
        <option value="" disabled>
          type
        </option>
        {optionsOf(TYPES.map((it) => [it, it]))}
      </select>
    </div>
  );
}

const described = (json: string): string =>
  `${json.length > CHARS_SHOWN ? `${json.slice(0, CHARS_SHOWN)}…` : json} (${typeOf(json)})`;

function Preview({ row: { current, type, value } }: { row: FixRow }) {
  const replaced = typesOf(current ?? []).filter((it) => it !== type);
  return (
    <div class="fix-preview" aria-live="polite">
      {current && (
        <p class="quiet">
          Current: {current.slice(0, VALUES_SHOWN).map(described).join(", ") || "not set"}
          {current.length > VALUES_SHOWN && ` and ${count(current.length - VALUES_SHOWN)} more`}
        </p>
      )}
      {value?.json && <p>New: {described(value.json)}</p>}
      {value?.json && replaced.length > 0 && (
        <p class="warned">
          The type changes from {replaced.join(" or ")} to {type}.
        </p>
      )}
      {value?.fault && <p class="warned">{value.fault}</p>}
    </div>
  );
}
