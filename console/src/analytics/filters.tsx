/** The choice of versions and time range. */
import { change } from "../address.ts";
import type { Definition } from "../api/types.ts";
import { type Options, SelectFilter, TimeFilter } from "../parts/filter.tsx";
import { PRESETS, type Range, rangeParameters } from "./range.ts";

interface Props {
  /** The newest first. */
  versions: readonly Definition[];
  version: string;
  range: Range;
}

const CUSTOM = "custom";

export function Filters({ versions, version, range }: Props) {
  const options: Options = versions.map((it) => [
    String(it.version),
    it.versionTag ? `${it.version} (${it.versionTag})` : String(it.version),
  ]);
  const setRange = (chosen: string) => {
    // A custom range starts as the one that is shown.
    const { from, to } = rangeParameters(range, Date.now());
    change(chosen === CUSTOM ? { range: "", from, to } : { range: chosen, from: "", to: "" });
  };
  return (
    <form class="row filters" aria-label="Filter" onSubmit={(event) => event.preventDefault()}>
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
      <label class="field">
        Time range
        <select
          value={typeof range === "string" ? range : CUSTOM}
          onChange={(event) => setRange(event.currentTarget.value)}
        >
          {Object.entries(PRESETS).map(([id, { title }]) => (
            <option key={id} value={id}>
              {title}
            </option>
          ))}
          <option value={CUSTOM}>Custom</option>
        </select>
      </label>
      {typeof range !== "string" && (
        <>
          <TimeFilter name="from" title="From" />
          <TimeFilter name="to" title="To" />
        </>
      )}
    </form>
  );
}
