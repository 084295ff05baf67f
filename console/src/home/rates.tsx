/** How many instances start and end, minute by minute. */

import { useQuery } from "@tanstack/preact-query";
import { get } from "../api/client.ts";
import type { Rates as RatesResponse } from "../api/schema.ts";
import { count, moment } from "../format.ts";

const WIDTH = 180;
const HEIGHT = 32;

export function Rates() {
  const rates = useQuery({
    queryKey: ["rates"],
    queryFn: ({ signal }) => get<RatesResponse>("/console/api/rates", signal),
    refetchInterval: 30_000,
  });
  const minutes = rates.data?.minutes ?? [];
  // The last one is not over yet.
  const last = minutes.at(-2);
  if (!last) return null;
  const most = Math.max(1, ...minutes.map((it) => it.started));
  const step = WIDTH / minutes.length;
  return (
    <span class="end rates">
      <span>
        started {count(last.started)}/min, ended {count(last.ended)}/min
      </span>
      <svg
        viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
        width={WIDTH}
        height={HEIGHT}
        role="img"
        aria-label={`Started in the last ${minutes.length} minutes, at most ${count(most)} in one`}
      >
        {minutes.map((it, at) => {
          const height = (it.started / most) * HEIGHT;
          return (
            <rect
              key={it.at}
              x={at * step}
              y={HEIGHT - height}
              width={Math.max(1, step - 1)}
              height={height}
            >
              <title>{`${moment(it.at)}: ${count(it.started)} started, ${count(it.ended)} ended`}</title>
            </rect>
          );
        })}
      </svg>
    </span>
  );
}
