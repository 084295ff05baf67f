/** Times beside each other, with words for each. */
import { duration } from "../format.ts";

interface Bar {
  name: string;
  ms: number;
  passed: boolean;
}

const WIDTH = 480;
const HEIGHT = 64;

export function Bars({ title, bars }: { title: string; bars: readonly Bar[] }) {
  const most = Math.max(1, ...bars.map((it) => it.ms));
  const step = WIDTH / bars.length;
  return (
    <figure class="padded bars">
      <figcaption class="quiet">
        {title}: max. {duration(most)}
      </figcaption>
      <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} role="img" aria-label={title}>
        {bars.map(({ name, ms, passed }, at) => {
          const height = Math.max(1, (ms / most) * HEIGHT);
          return (
            <rect
              key={`${at} ${name}`}
              class={passed ? "" : "failed"}
              x={at * step}
              y={HEIGHT - height}
              width={Math.max(1, Math.min(24, step - 2))}
              height={height}
            >
              <title>{`${name}: ${duration(ms)}${passed ? "" : ", failed"}`}</title>
            </rect>
          );
        })}
      </svg>
    </figure>
  );
}
