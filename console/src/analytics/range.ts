/** The time range in the URL: a preset that ends now, or two instants. */
import { offsetAt } from "../zone.ts";

const MINUTE_MS = 60_000;
const HOUR = 60;
const DAY = 24 * HOUR;

/** `step` is the bucket width in minutes. */
export const PRESETS = {
  "1h": { title: "Last hour", step: 1, buckets: 60 },
  "24h": { title: "Last 24 hours", step: HOUR / 2, buckets: 48 },
  "7d": { title: "Last 7 days", step: 3 * HOUR, buckets: 56 },
  "30d": { title: "Last 30 days", step: DAY, buckets: 30 },
  "90d": { title: "Last 90 days", step: DAY, buckets: 90 },
} as const;

export type Preset = keyof typeof PRESETS;

export type Range = Preset | { from: string; to: string };

const isPreset = (text: string): text is Preset => Object.hasOwn(PRESETS, text);

/** Instants go to the server unchecked: it says what is wrong with them. */
export function readRange(query: URLSearchParams): Range {
  const [from, to, preset] = [query.get("from"), query.get("to"), query.get("range") ?? ""];
  if (from || to) return { from: from ?? "", to: to ?? "" };
  return isPreset(preset) ? preset : "24h";
}

/** The parameters of the API. The buckets of a preset start at round times of the chosen zone; the last contains `now`. */
export function rangeParameters(
  range: Range,
  now: number,
): { from: string; to: string; resolution?: string } {
  if (typeof range !== "string") return range;
  const { step, buckets } = PRESETS[range];
  const stepMs = step * MINUTE_MS;
  const end = now - ((now + offsetAt(now)) % stepMs) + stepMs;
  return {
    from: new Date(end - buckets * stepMs).toISOString(),
    to: new Date(end).toISOString(),
    resolution: `PT${step}M`,
  };
}
