/** Totals and duration percentiles of the whole range. */
import { Empty } from "../cluster/health.tsx";
import { count, duration, many } from "../format.ts";
import { Pairs } from "../parts/small.tsx";
import { COUNTS, type Durations, type Side } from "./api.ts";
import { Sides } from "./sides.tsx";

const DURATIONS: readonly (readonly [field: keyof Durations, title: string])[] = [
  ["meanMs", "Mean"],
  ["p50Ms", "Median"],
  ["p90Ms", "p90"],
  ["p95Ms", "p95"],
  ["p99Ms", "p99"],
  ["maxMs", "Maximum"],
];

export function Summary({ sides }: { sides: readonly Side[] }) {
  return (
    <section class="sheet">
      <h2>Instances</h2>
      <Sides sides={sides}>
        {({ total }, name) => (
          <section class="summary" aria-label={`Summary of ${name}`}>
            <dl class="figures totals">
              {COUNTS.map(([field, title]) => (
                <div key={field}>
                  <dt>{field === "incidents" ? "Own incidents" : title}</dt>
                  <dd class={field === "incidents" && total[field] > 0 ? "bad" : ""}>
                    {count(total[field])}
                  </dd>
                </div>
              ))}
            </dl>
            <Percentiles of={total.duration} />
          </section>
        )}
      </Sides>
    </section>
  );
}

function Percentiles({ of }: { of: Durations | null }) {
  if (!of) return <Empty what="completed instances in this range" />;
  return (
    <div>
      <Pairs class="figures" of={DURATIONS.map(([field, title]) => [title, duration(of[field])])} />
      <p class="note">
        Duration of {many(of.count, "completed instance")}. Percentiles are within 0.8 %.
      </p>
    </div>
  );
}
