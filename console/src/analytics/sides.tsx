/** A part of the report, once for each version, side by side. */
import type { ComponentChildren } from "preact";
import type { Side } from "./api.ts";

interface Props {
  sides: readonly Side[];
  /** `name` completes labels, as in "Elements of version 2". */
  children: (side: Side, name: string) => ComponentChildren;
}

export function Sides({ sides, children }: Props) {
  return (
    <div class="columns padded">
      {sides.map((side) => (
        <div class="stack" key={side.definition.processDefinitionKey}>
          {sides.length > 1 && <h3>Version {side.definition.version}</h3>}
          {children(side, `version ${side.definition.version}`)}
        </div>
      ))}
    </div>
  );
}
