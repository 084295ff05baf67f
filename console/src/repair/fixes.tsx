/** Variables that are set before a retry. */
import { meant } from "../json.ts";

export interface Fix {
  name: string;
  value: string;
}

/** Names with values as JSON texts; what is not filled in is left out. */
export const valuesOf = (fixes: readonly Fix[]): (readonly [name: string, json: string])[] =>
  fixes
    .filter((it) => it.name.trim() !== "" && it.value.trim() !== "")
    .map((it) => [it.name.trim(), meant(it.value)] as const);

export function Fixes({
  fixes,
  onChange,
}: {
  fixes: readonly Fix[];
  onChange: (fixes: Fix[]) => void;
}) {
  const set = (at: number, fix: Partial<Fix>) =>
    onChange(fixes.map((it, other) => (other === at ? { ...it, ...fix } : it)));
  return (
    <div class="stack">
      {fixes.map((fix, at) => (
        <div class="fix" key={at}>
          <input
            aria-label="Variable"
            placeholder="name"
            value={fix.name}
            onInput={(event) => set(at, { name: event.currentTarget.value })}
          />
          <span>=</span>
          <input
            aria-label={`Value of ${fix.name || "the variable"}`}
            placeholder='30, DE or {"a": 1}'
            value={fix.value}
            onInput={(event) => set(at, { value: event.currentTarget.value })}
          />
        </div>
      ))}
      {fixes.length > 0 && (
        <p class="quiet">
          An existing variable is updated in its own scope. A new one is created in the process
          instance.
        </p>
      )}
      <div>
        <button type="button" onClick={() => onChange([...fixes, { name: "", value: "" }])}>
          Set a variable
        </button>
      </div>
    </div>
  );
}
