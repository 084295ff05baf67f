/** How numbers, times and values are written. */
import { offsetAt } from "./zone.ts";

const numbers = new Intl.NumberFormat("en");

export const count = (number: number): string => numbers.format(number).replaceAll(",", "\u202f");

/** `1 instance`, `2 instances`. */
export const many = (number: number, one: string, more = `${one}s`): string =>
  `${count(number)} ${number === 1 ? one : more}`;

/** In the chosen time zone: the time alone for today, else with its date. */
export function moment(at: string | number | Date, now = new Date()): string {
  const wall = toDateTimeInput(at, "seconds");
  if (wall === "") return String(at);
  return wall.startsWith(day(now)) ? wall.slice(11) : wall.replace("T", " ");
}

/** Date, time and offset in the chosen time zone: `2026-01-31 14:05:09 UTC+01:00`. */
export function fullMoment(at: string | number | Date): string {
  const wall = toDateTimeInput(at, "seconds");
  return wall === "" ? String(at) : `${wall.replace("T", " ")} ${offsetName(at)}`;
}

/** The date in the chosen time zone. */
export const day = (date: Date): string => toDateInput(date);

/** The chosen time zone's offset at an instant: `UTC`, `UTC+05:30`. */
export function offsetName(at: string | number | Date): string {
  const offset = offsetAt(new Date(at).getTime());
  if (offset === 0) return "UTC";
  return `UTC${offset < 0 ? "-" : "+"}${new Date(Math.abs(offset)).toISOString().slice(11, 16)}`;
}

type Instant = string | number | Date | null | undefined;

/** An instant as the value of a `datetime-local` input in the chosen time zone; "" if there is none. */
export function toDateTimeInput(at: Instant, precision: "minutes" | "seconds" = "minutes"): string {
  const ms = new Date(at ?? Number.NaN).getTime();
  if (Number.isNaN(ms)) return "";
  const wall = new Date(ms + offsetAt(ms));
  if (Number.isNaN(wall.getTime())) return "";
  return wall.toISOString().slice(0, precision === "seconds" ? -5 : -8);
}

/** An instant as the value of a `date` input in the chosen time zone; "" if there is none. */
export const toDateInput = (at: Instant): string => toDateTimeInput(at).slice(0, -6);

const DAY_MS = 86_400_000;

/**
 * The value of a `datetime-local` or `date` input, read in the chosen time zone, as an ISO instant; "" if it is
 * empty or malformed. A date means the start of that day. Around a DST change this follows RFC 5545: a repeated
 * time is its first occurrence, and a skipped time moves forward by the length of the gap.
 */
export function fromDateInput(value: string): string {
  if (!/^\d{4}-\d\d-\d\d(T\d\d:\d\d(:\d\d(\.\d+)?)?)?$/.test(value)) return "";
  const wall = Date.parse(value.includes("T") ? `${value}Z` : value);
  if (Number.isNaN(wall)) return "";
  const [before, after] = [offsetAt(wall - DAY_MS), offsetAt(wall + DAY_MS)];
  const offset = [before, after].find((it) => offsetAt(wall - it) === it) ?? before;
  return new Date(wall - offset).toISOString();
}

const UNITS: readonly [ms: number, name: string][] = [
  [86_400_000, "d"],
  [3_600_000, "h"],
  [60_000, "min"],
  [1_000, "s"],
];

/** The two largest units: `2 d 3 h`, `1.3 s`, `41 ms`. */
export function duration(ms: number): string {
  const rest = Math.max(0, Math.round(ms));
  if (rest >= 1_000 && rest < 10_000) return `${Number((rest / 1_000).toFixed(1))} s`;
  const at = UNITS.findIndex(([unit]) => rest >= unit);
  const large = UNITS[at];
  if (large === undefined) return `${rest} ms`;
  const whole = Math.floor(rest / large[0]);
  const small = UNITS[at + 1];
  const part = small === undefined ? 0 : Math.floor((rest % large[0]) / small[0]);
  return part === 0 || small === undefined
    ? `${whole} ${large[1]}`
    : `${whole} ${large[1]} ${part} ${small[1]}`;
}

export function bytes(number: number): string {
  const units = ["B", "KB", "MB", "GB", "TB"];
  let [value, at] = [number, 0];
  while (value >= 1000 && at < units.length - 1) {
    value /= 1000;
    at += 1;
  }
  return `${value < 10 && at > 0 ? value.toFixed(1) : Math.round(value)} ${units[at]}`;
}

/** `JOB_NO_RETRIES` as people say it. */
export const words = (name: string): string => {
  const text = name.toLowerCase().replaceAll("_", " ");
  return text.charAt(0).toUpperCase() + text.slice(1);
};
