/** To which version instances go, and which element becomes which. */

import { useEffect, useMemo, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { useModel, useVersions } from "../api/ask.ts";
import type { ProcessInstance } from "../api/types.ts";
import { many } from "../format.ts";
import { Icon } from "../parts/icon.tsx";
import { Failed, Loading } from "../parts/small.tsx";
import type { Details } from "./actions.ts";
import { mappingRows, type Row, targets } from "./mapping.ts";
import { useStanding } from "./standing.ts";

interface Props {
  instances: readonly ProcessInstance[];
  onChange: (details: Details | undefined) => void;
}

export function MigrationFields({ instances, onChange }: Props) {
  const definitions = new Set(instances.map((it) => it.processDefinitionKey));
  const [first] = instances;
  if (definitions.size > 1 || !first) {
    return (
      <Failed
        error={
          new Error(
            "They are of different versions or processes. Filter by one version, then migrate.",
          )
        }
      />
    );
  }
  return <OfOneVersion first={first} instances={instances} onChange={onChange} />;
}

function OfOneVersion({ first, instances, onChange }: Props & { first: ProcessInstance }) {
  const versions = useVersions(first.processDefinitionId, useAccess().tenantOf(first));
  const others =
    versions.data?.filter((it) => it.processDefinitionKey !== first.processDefinitionKey) ?? [];
  const [wanted, setWanted] = useState("");
  const target = wanted || others[0]?.processDefinitionKey;
  const from = useModel(first.processDefinitionKey, first.processDefinitionId);
  const to = useModel(target, first.processDefinitionId);
  const waiting = useStanding(instances);
  const [chosen, setChosen] = useState<ReadonlyMap<string, string>>(new Map());
  const rows = useMemo(
    () =>
      from.data && to.data
        ? mappingRows(from.data, to.data, waiting ?? new Map(), chosen)
        : undefined,
    [from.data, to.data, waiting, chosen],
  );
  useEffect(() => {
    const isOpen =
      rows === undefined ||
      waiting === undefined ||
      rows.some((row) => row.waiting > 0 && !row.target);
    const mapping = rows?.flatMap(({ source, target: to }) =>
      to ? [{ sourceElementId: source.id, targetElementId: to.id }] : [],
    );
    onChange(isOpen || !target || !mapping ? undefined : { target, mapping });
  }, [rows, waiting, target, onChange]);

  if (versions.data && others.length === 0) {
    return (
      <Failed
        error={new Error(`${first.processDefinitionId} has no other version: deploy one first.`)}
      />
    );
  }
  return (
    <div class="stack">
      <label class="field">
        From version {first.processDefinitionVersion} to
        <select value={target} onChange={(event) => setWanted(event.currentTarget.value)}>
          {others.map((it) => (
            <option key={it.processDefinitionKey} value={it.processDefinitionKey}>
              version {it.version} {it.versionTag ? `(${it.versionTag})` : ""}
            </option>
          ))}
        </select>
      </label>
      <Failed error={from.error ?? to.error} />
      {!rows && <Loading />}
      {rows && to.data && (
        <Rows
          rows={rows}
          options={(row) => targets(row.source, to.data)}
          onChoose={(source, element) => setChosen(new Map([...chosen, [source, element]]))}
        />
      )}
    </div>
  );
}

interface RowsProps {
  rows: readonly Row[];
  options: (row: Row) => { id: string; name: string }[];
  onChoose: (source: string, target: string) => void;
}

/** Where something waits stands open; the rest is folded. */
function Rows({ rows, options, onChoose }: RowsProps) {
  const line = (row: Row) => (
    <li key={row.source.id} class="mapping">
      <span>
        {row.source.name}{" "}
        {row.waiting > 0 && <span class="quiet">({many(row.waiting, "waits", "wait")} here)</span>}
      </span>
      <select
        aria-label={`What ${row.source.name} becomes`}
        value={row.target?.id ?? ""}
        onChange={(event) => onChoose(row.source.id, event.currentTarget.value)}
      >
        <option value="">nothing</option>
        {options(row).map((it) => (
          <option key={it.id} value={it.id}>
            {it.name === it.id ? it.id : `${it.name} (${it.id})`}
          </option>
        ))}
      </select>
      {row.waiting > 0 && !row.target && (
        <span class="bad">
          <Icon name="incident" /> must be mapped
        </span>
      )}
      {row.differences.map((difference) => (
        <span key={difference} class="warned">
          <Icon name="incident" /> {difference}
        </span>
      ))}
    </li>
  );
  const [open, folded] = [
    rows.filter((row) => row.waiting > 0),
    rows.filter((row) => row.waiting === 0),
  ];
  return (
    <>
      <ul class="plain">{open.map(line)}</ul>
      {folded.length > 0 && (
        <details>
          <summary>{many(folded.length, "element")} where nothing waits</summary>
          <ul class="plain">{folded.map(line)}</ul>
        </details>
      )}
    </>
  );
}
