/** Source and target diagram side by side. A click on a source element, then on a target element, maps them. */
import { useMemo, useState } from "preact/hooks";
import { Diagram } from "../diagram/diagram.tsx";
import { Button } from "../parts/small.tsx";
import { compatibleTargets, incompatibility, type Row } from "./mapping.ts";
import { labelOf, type Nodes } from "./migration-nodes.ts";

/** The source or the target definition. */
export interface Side {
  key: string;
  process: string;
  title: string;
  xml: string;
  nodes: Nodes;
}

export interface MappingProps {
  rows: readonly Row[];
  /** The id of the selected source element. */
  selected: string | undefined;
  onSelect: (source: string | undefined) => void;
  /** An empty target removes the mapping. */
  onMap: (source: string, target: string) => void;
}

export function MappingDiagrams(props: MappingProps & { from: Side; to: Side }) {
  const { from, to, rows, selected, onSelect, onMap } = props;
  const row = rows.find((it) => it.source.id === selected);
  // Kept with its row, so that it disappears with the next selection or mapping.
  const [refusal, setRefusal] = useState<{ row: Row | undefined; text: string }>();
  const { badges, sourceMarkers } = useMemo(() => sourceOverlays(rows), [rows]);
  const targetMarkers = useMemo(
    () =>
      row
        ? markers(compatibleTargets(row.source, to.nodes), "mapping-candidate")
        : markers(
            rows.flatMap((it) => it.target ?? []),
            "mapping-mapped",
          ),
    [row, rows, to],
  );
  const chooseTarget = (id: string | undefined) => {
    const target = to.nodes.get(id ?? "");
    if (!target) return;
    if (!row) return setRefusal({ row, text: "Select a source element first." });
    const reason = incompatibility(row.source, target);
    if (!reason) return onMap(row.source.id, target.id);
    setRefusal({ row, text: `It cannot be mapped to ${labelOf(target)}: ${reason}.` });
  };
  return (
    <>
      <div class="mapping-diagrams">
        <div>
          <h3>Source: {from.title}</h3>
          <Diagram
            label="Source diagram"
            xml={from.xml}
            process={from.process}
            badges={badges}
            markers={sourceMarkers}
            selected={selected}
            onSelect={(id) => onSelect(from.nodes.has(id ?? "") ? id : undefined)}
          />
        </div>
        <div>
          <h3>Target: {to.title}</h3>
          <Diagram
            label="Target diagram"
            xml={to.xml}
            process={to.process}
            markers={targetMarkers}
            selected={row?.target?.id}
            onSelect={chooseTarget}
          />
        </div>
      </div>
      <div class="row mapping-selection">
        <p role="status">
          {row ? <Selection row={row} /> : "Click a source element, then its target."}{" "}
          {refusal && refusal.row === row && <span class="bad">{refusal.text}</span>}
        </p>
        {row?.target && <Button onClick={() => onMap(row.source.id, "")}>Unmap</Button>}
        <span class="end row quiet mapping-legend" aria-hidden="true">
          <span class="mapping-mapped">mapped</span>
          <span class="mapping-error">blocks the migration</span>
          <span class="mapping-candidate">same type as the selection</span>
        </span>
      </div>
    </>
  );
}

function Selection({ row: { source, target, errors } }: { row: Row }) {
  if (!target) {
    return (
      <>
        Click the target of <b>{labelOf(source)}</b>.
      </>
    );
  }
  return (
    <>
      <b>{labelOf(source)}</b> → <b>{labelOf(target)}</b>
      {errors.length > 0 && <span class="bad">: {errors.join("; ")}</span>}
    </>
  );
}

const markers = (elements: readonly { id: string }[], style: string): Record<string, string> =>
  Object.fromEntries(elements.map((it) => [it.id, style]));

function sourceOverlays(rows: readonly Row[]) {
  const sources = (test: (row: Row) => unknown) => rows.filter(test).map((it) => it.source);
  return {
    badges: new Map(
      rows
        .filter((it) => it.active > 0)
        .map(({ source, active }) => [source.id, { active, incidents: 0 }]),
    ),
    sourceMarkers: {
      ...markers(
        sources((it) => it.target),
        "mapping-mapped",
      ),
      ...markers(
        sources((it) => it.errors.length > 0),
        "mapping-error",
      ),
    },
  };
}
