/** Counts over time as a line chart, with the same numbers in a table. Versions share the axes. */
import { useState } from "preact/hooks";
import { count, toDateTimeInput } from "../format.ts";
import { type Column, Table } from "../parts/table.tsx";
import { type Bucket, COUNTS, type Side } from "./api.ts";
import { axisTop } from "./scale.ts";
import { Sides } from "./sides.tsx";

const label = (time: string): string => toDateTimeInput(time).replace("T", " ");

const COLUMNS: readonly Column<Bucket>[] = [
  { title: "From", kind: "wide", cell: (it) => label(it.time) },
  ...COUNTS.map(
    ([field, title]): Column<Bucket> => ({ title, kind: "number", cell: (it) => count(it[field]) }),
  ),
];

export function Charts({ sides }: { sides: readonly Side[] }) {
  const [pointed, setPointed] = useState<number>();
  const [hasTable, setHasTable] = useState(false);
  const values = sides.flatMap((it) =>
    it.series.flatMap((at) => COUNTS.map(([field]) => at[field])),
  );
  const top = axisTop(Math.max(0, ...values));
  return (
    <section class="sheet">
      <header class="row">
        <h2>Over time</h2>
        <label class="row end quiet">
          <input type="checkbox" checked={hasTable} onChange={() => setHasTable(!hasTable)} />
          Show as table
        </label>
      </header>
      <Sides sides={sides}>
        {(side, name) =>
          hasTable ? (
            <Table
              label={`Counts over time of ${name}`}
              rows={side.series}
              columns={COLUMNS}
              keyOf={(it) => it.time}
            />
          ) : (
            <Chart side={side} name={name} top={top} pointed={pointed} onPoint={setPointed} />
          )
        }
      </Sides>
    </section>
  );
}

/** A line through the middle of each bucket. It reaches both edges, so that a single bucket shows too. */
const path = (heights: readonly number[]): string =>
  `M0 ${heights[0]}${heights.map((y, at) => `L${at + 0.5} ${y}`).join("")}h0.5`;

interface Props {
  side: Side;
  name: string;
  top: number;
  /** The index of the bucket under the pointer. */
  pointed: number | undefined;
  onPoint: (bucket: number | undefined) => void;
}

function Chart({ side: { series, total, from, to }, name, top, pointed, onPoint }: Props) {
  const bucket = pointed === undefined ? undefined : series[pointed];
  const point = ({ clientX, currentTarget }: PointerEvent) => {
    const { left, width } = (currentTarget as Element).getBoundingClientRect();
    onPoint(Math.floor(((clientX - left) / width) * series.length));
  };
  const middle = new Date((Date.parse(from) + Date.parse(to)) / 2).toISOString();
  return (
    <figure class="chart">
      <figcaption class="legend">
        {COUNTS.map(([field, title]) => (
          <span key={field}>
            <svg width="22" height="8" aria-hidden="true">
              <path class={`line ${field}`} d="M0 4H22" />
            </svg>
            {title} <b>{count((bucket ?? total)[field])}</b>
          </span>
        ))}
        <span class="quiet">{bucket ? `from ${label(bucket.time)}` : "in the whole range"}</span>
      </figcaption>
      <div class="y-axis" aria-hidden="true">
        {[top, top / 2, 0].map((it) => (
          <span key={it}>{count(it)}</span>
        ))}
      </div>
      <svg
        class="plot"
        viewBox={`0 0 ${series.length} 1`}
        preserveAspectRatio="none"
        role="img"
        aria-label={`Counts over time of ${name}. "Show as table" has the numbers.`}
        onPointerMove={point}
        onPointerLeave={() => onPoint(undefined)}
      >
        {bucket && <rect x={pointed} width="1" height="1" />}
        <path class="grid" d={[0, 0.5, 1].map((y) => `M0 ${y}H${series.length}`).join("")} />
        {COUNTS.filter(([field]) => total[field] > 0).map(([field]) => (
          <path
            key={field}
            class={`line ${field}`}
            d={path(series.map((it) => 1 - it[field] / top))}
          />
        ))}
      </svg>
      <div class="x-axis" aria-hidden="true">
        {[from, middle, to].map((it) => (
          <span key={it}>{label(it)}</span>
        ))}
      </div>
    </figure>
  );
}
