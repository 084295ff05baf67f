/** The choice of versions and time range. */
import { change } from "../address.ts";
import { versionLabel } from "../api/ask.ts";
import type { Definition } from "../api/types.ts";
import { FilterBar, type Options, SelectFilter, TimeFilter } from "../parts/filter.tsx";
import { SelectField } from "../parts/form.tsx";
import { PRESETS, type Range, rangeParameters } from "./range.ts";

interface Props {
  /** The newest first. */
  versions: readonly Definition[];
  version: string;
  range: Range;
}

const CUSTOM = "custom";
const RANGES: Options = [
  ...Object.entries(PRESETS).map(([id, { title }]) => [id, title] as const),
  [CUSTOM, "Custom"],
];

export function Filters({ versions, version, range }: Props) {
  const options: Options = versions.map((it) => [String(it.version), versionLabel(it)]);
  const setRange = (chosen: string) => {
    // A custom range starts as the one that is shown.
    const { from, to } = rangeParameters(range, Date.now());
    change(chosen === CUSTOM ? { range: "", from, to } : { range: chosen, from: "", to: "" });
  };
  return (
    <FilterBar>
      <SelectFilter
        name="version"
        title="Version"
        options={options}
        empty={`latest (${versions[0]?.version})`}
      />
      {versions.length > 1 && (
        <SelectFilter
          name="compare"
          title="Compare with"
          options={options.filter(([it]) => it !== version)}
          empty="none"
        />
      )}
      <SelectField
        label="Time range"
        value={typeof range === "string" ? range : CUSTOM}
        options={RANGES}
        onChange={setRange}
      />
      {typeof range !== "string" && (
        <>
          <TimeFilter name="from" title="From" />
          <TimeFilter name="to" title="To" />
        </>
      )}
    </FilterBar>
  );
}
