/** The mapping as a table: everything that the diagrams offer, for the keyboard and for screen readers. */
import { useState } from "preact/hooks";
import { count, many } from "../format.ts";
import { optionsOf } from "../parts/form.tsx";
import { Icon } from "../parts/icon.tsx";
import { compatibleTargets, type Row } from "./mapping.ts";
import type { MappingProps } from "./mapping-diagrams.tsx";
import { labelOf, type Nodes } from "./migration-nodes.ts";

type Props = MappingProps & { to: Nodes };

export function MappingTable({ rows, ...rest }: Props) {
  // A large model has hundreds of rows with as many options each, so they are rendered on demand.
  const [showsAll, setShowsAll] = useState(false);
  const inactive = rows.filter((it) => !it.isInUse);
  return (
    <>
      <Rows label="Mapping of active elements" rows={rows.filter((it) => it.isInUse)} {...rest} />
      {inactive.length > 0 && (
        <details onToggle={(event) => setShowsAll(event.currentTarget.open)}>
          <summary>{many(inactive.length, "inactive element")}</summary>
          {showsAll && <Rows label="Mapping of inactive elements" rows={inactive} {...rest} />}
        </details>
      )}
    </>
  );
}

function Rows({ label, rows, to, selected, onSelect, onMap }: Props & { label: string }) {
  return (
    <table class="mapping-table" aria-label={label}>
      <thead>
        <tr>
          <th scope="col">Source element</th>
          <th scope="col">Target element</th>
          <th scope="col">Status</th>
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => {
          const { source, target, active } = row;
          return (
            <tr key={source.id} class={source.id === selected ? "selected" : ""}>
              <td>
                {labelOf(source)}
                <div class="quiet">
                  {source.type}
                  {active > 0 && ` · ${count(active)} active`}
                </div>
              </td>
              <td>
                <select
                  aria-label={`Target of ${labelOf(source)}`}
                  value={target?.id ?? ""}
                  onFocus={() => onSelect(source.id)}
                  onChange={(event) => onMap(source.id, event.currentTarget.value)}
                >
                  <option value="">not mapped</option>
                  {optionsOf(compatibleTargets(source, to).map((it) => [it.id, labelOf(it)]))}
                </select>
              </td>
              <td>
                <Status row={row} />
              </td>
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}

function Status({ row: { target, errors, warnings } }: { row: Row }) {
  const notes = [...errors, ...warnings];
  if (notes.length === 0) {
    return target ? (
      <span class="good">
        <Icon name="done" /> mapped
      </span>
    ) : (
      <span class="quiet">not needed now</span>
    );
  }
  return (
    <>
      {notes.map((text) => (
        <div key={text} class={errors.includes(text) ? "bad" : "warned"}>
          <Icon name={errors.includes(text) ? "canceled" : "incident"} /> {text}
        </div>
      ))}
    </>
  );
}
