/** One metric of the elements as colours on the diagram, with a legend and a table. Versions share the scale. */
import { useId } from "preact/hooks";
import { change, changed, usePlace } from "../address.ts";
import { useModel } from "../api/ask.ts";
import { Diagram } from "../diagram/diagram.tsx";
import { count, duration } from "../format.ts";
import { Failed, Loading, Nothing } from "../parts/small.tsx";
import { type Column, Table } from "../parts/table.tsx";
import { Tabs, useTab } from "../parts/tabs.tsx";
import { COUNTS, type Durations, type ElementMetrics, type Side } from "./api.ts";
import { heatColor, heatLevels, type Level, NO_HEAT } from "./scale.ts";
import { Sides } from "./sides.tsx";

const METRICS = [
  {
    id: "frequency",
    title: "Frequency",
    meaning: "Times that an element started; each iteration of a multi-instance counts.",
    of: (it: ElementMetrics) => it.started,
    format: count,
  },
  {
    id: "waiting",
    title: "Waiting time",
    meaning: "Mean time from the start of an element to its end; those still active do not count.",
    of: (it: ElementMetrics) => it.duration?.meanMs ?? 0,
    format: duration,
  },
  {
    id: "incidents",
    title: "Incidents",
    meaning: "Incidents raised at an element, whether or not they are resolved.",
    of: (it: ElementMetrics) => it.incidents,
    format: count,
  },
] as const;

type Metric = (typeof METRICS)[number];

export function Heatmaps({ sides }: { sides: readonly Side[] }) {
  const open = useTab(METRICS, "metric");
  const metric = METRICS.find((it) => it.id === open) ?? METRICS[0];
  const levels = heatLevels(Math.max(0, ...sides.flatMap((it) => it.elements.map(metric.of))));
  return (
    <section class="sheet">
      <h2>Heatmap</h2>
      <Tabs label="Metric of the heatmap" tabs={METRICS} name="metric" />
      <div class="row scale">
        <ul class="legend" aria-label="Legend">
          <li>
            <Swatch color={NO_HEAT} /> {metric.format(0)}
          </li>
          {levels.map(({ color, upTo }) => (
            <li key={color}>
              <Swatch color={color} /> up to {metric.format(upTo)}
            </li>
          ))}
        </ul>
        <p class="note end">{metric.meaning}</p>
      </div>
      <Sides sides={sides}>
        {(side, name) => <Heatmap side={side} name={name} metric={metric} levels={levels} />}
      </Sides>
    </section>
  );
}

const Swatch = ({ color }: { color: string }) => (
  <span class="swatch inverted" style={{ background: color }} />
);

interface Props {
  side: Side;
  name: string;
  metric: Metric;
  levels: readonly Level[];
}

function Heatmap({ side: { definition, elements }, name, metric, levels }: Props) {
  const { processDefinitionKey, processDefinitionId } = definition;
  const { data: model, error } = useModel(processDefinitionKey, processDefinitionId);
  const selected = usePlace().query.get("element") ?? undefined;
  const colorOf = (it: ElementMetrics) => heatColor(levels, metric.of(it));
  const id = useId();
  // A style sheet also colors the elements that the viewer draws later, in a collapsed sub-process.
  // A filled expanded sub-process would hide the colors of its content, so it gets a frame.
  const rule = (it: ElementMetrics) => {
    const shape = `#${CSS.escape(id)} .djs-shape[data-element-id=${CSS.escape(it.elementId)}]`;
    const body = "> .djs-visual > :first-child";
    return `${shape}.expanded ${body} { outline: 6px solid ${colorOf(it)}; outline-offset: 1px }
      ${shape}:not(.expanded) ${body} { fill: ${colorOf(it)} !important }`;
  };
  const waiting = (field: keyof Durations) => (it: ElementMetrics) =>
    it.duration ? duration(it.duration[field]) : "–";
  const element = (it: ElementMetrics) => {
    const title = model?.elements.get(it.elementId)?.name ?? it.elementId;
    return (
      <a href={changed({ element: it.elementId })} title={title}>
        <Swatch color={colorOf(it)} /> {title}
      </a>
    );
  };
  const columns: readonly Column<ElementMetrics>[] = [
    { title: "Element", kind: "wide", cell: element },
    { title: "Started", kind: "number", cell: (it) => count(it.started) },
    { title: "Incidents", kind: "number", cell: (it) => count(it.incidents) },
    { title: "Mean wait", kind: "number", cell: waiting("meanMs") },
    { title: "Median", kind: "narrow", cell: waiting("p50Ms") },
    { title: "p95", kind: "narrow", cell: waiting("p95Ms") },
  ];
  const rows = elements.toSorted((one, other) => metric.of(other) - metric.of(one));
  const chosen = elements.find((it) => it.elementId === selected);
  return (
    <>
      <Failed error={error} />
      {!model && !error && <Loading />}
      {model && (
        <div id={id}>
          <style>{elements.map(rule).join("\n")}</style>
          <Diagram
            xml={model.xml}
            process={processDefinitionId}
            label={`${metric.title} on the diagram of ${name}`}
            opensWhole
            selected={selected}
            onSelect={(element) => change({ element })}
          />
        </div>
      )}
      {selected && model?.elements.has(selected) && (
        <p>
          <b>{model.elements.get(selected)?.name}:</b> {describe(chosen)}
        </p>
      )}
      {rows.length === 0 ? (
        <Nothing>No element of {name} started or ended in this range.</Nothing>
      ) : (
        <div class="elements">
          <Table
            label={`Elements of ${name}`}
            rows={rows}
            columns={columns}
            keyOf={(it) => it.elementId}
            selected={new Set(selected ? [selected] : [])}
          />
        </div>
      )}
    </>
  );
}

/** All numbers of the selected element, whose row may be far below the diagram. */
function describe(element: ElementMetrics | undefined): string {
  if (!element) return "nothing in this range.";
  const counts = COUNTS.map(([field, title]) => `${title.toLowerCase()} ${count(element[field])}`);
  const waited = element.duration;
  if (!waited) return `${counts.join(", ")}.`;
  const { meanMs, p95Ms, maxMs } = waited;
  return `${counts.join(", ")}. Waiting time: mean ${duration(meanMs)}, p95 ${duration(p95Ms)}, maximum ${duration(maxMs)}.`;
}
