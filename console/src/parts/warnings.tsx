/** FEEL warnings: errors that made a part of a result null without an incident. */
import type { ComponentChildren } from "preact";
import type { InstanceWarning } from "../api/schema.ts";
import { count } from "../format.ts";
import { useFirstRows } from "./more.tsx";

const SHOWN = 3;

export interface Warning extends InstanceWarning {
  /** Where it occurred, unless the page says so. */
  place?: ComponentChildren;
}

/** A loop repeats the same warning, so equal ones are counted. */
export function Warnings({ warnings }: { warnings: readonly Warning[] }) {
  const groups = Map.groupBy(warnings, (it) =>
    JSON.stringify([it.elementId, it.expression, it.message]),
  );
  const [shown, more] = useFirstRows([...groups], SHOWN, "warnings");
  if (shown.length === 0) return null;
  return (
    <div class="told warned stack" role="note" aria-label="Warnings">
      {shown.map(([key, [first, ...others]]) => (
        <span key={key}>
          {first?.place && <>{first.place}: </>}
          {first?.message} {first?.expression && <code>{first.expression}</code>}
          {others.length > 0 && ` (${count(others.length + 1)} times)`}
        </span>
      ))}
      {more}
    </div>
  );
}
