/** A rate as text, in the syntax of the CLI: `10/s`, `500/15m`. */
import type { JobRate } from "../api/schema.ts";

const UNITS = new Map([
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["m", 60_000],
  ["s", 1_000],
  ["ms", 1],
]);

export function rateText({ count, periodMs }: JobRate): string {
  const [unit, ms] = [...UNITS].find(([, ms]) => periodMs % ms === 0) ?? ["ms", 1];
  return `${count}/${periodMs / ms}${unit}`;
}

export function parseRate(text: string): JobRate {
  const [, count, times = "1", unit = ""] =
    /^(\d+)\s*\/\s*(\d+(?:\.\d+)?)?\s*([a-z]+)$/.exec(text) ?? [];
  const periodMs = Math.round(Number(times) * (UNITS.get(unit) ?? 0));
  if (Number(count) > 0 && periodMs > 0) return { count: Number(count), periodMs };
  throw new Error(`"${text}" is not a rate. Enter a count and a period, such as 10/s or 500/15m.`);
}
