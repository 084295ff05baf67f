/** Converts between the stored value of a date-time field and the wall-clock time in the chosen time zone. */
import { fromDateInput, toDateTimeInput } from "../format.ts";
import { offsetAt } from "../zone.ts";

const MINUTE_MS = 60_000;
const HAS_OFFSET = /\d:\d\d.*(Z|[+-]\d\d:?\d\d)$/i;

const isTime = (value: string): boolean => !value.includes("T");
const minutes = (ms: number): string => new Date(ms).toISOString().slice(0, -8);

function suffix(offset: number): string {
  return `${offset < 0 ? "-" : "+"}${minutes(Math.abs(offset)).slice(-5)}`;
}

/**
 * `2026-01-31T09:00` or `09:00`. A value without an offset is a wall-clock time already. A time without a date has the
 * offset that the zone has `now`.
 */
export function toWall(value: string, now = Date.now()): string {
  if (!HAS_OFFSET.test(value)) return value.replace(/(\d\d:\d\d):.*$/, "$1");
  if (!isTime(value)) return toDateTimeInput(value) || value;
  const ms = Date.parse(`1970-01-02T${value}`);
  return Number.isNaN(ms) ? value : minutes(ms + offsetAt(now)).slice(-5);
}

/** The value to store, in the field's `timeSerializingFormat`. */
export function fromWall(wall: string, format: string | undefined, now = Date.now()): string {
  if (format !== "utc_offset" && format !== "utc_normalized") return wall;
  if (isTime(wall)) {
    if (format === "utc_offset") return wall + suffix(offsetAt(now));
    return `${minutes(Date.parse(`1970-01-02T${wall}Z`) - offsetAt(now)).slice(-5)}Z`;
  }
  const ms = Date.parse(fromDateInput(wall));
  if (Number.isNaN(ms)) return wall;
  // Before standard time, offsets had seconds, which ISO 8601 cannot express.
  const offset = Math.trunc(offsetAt(ms) / MINUTE_MS) * MINUTE_MS;
  return format === "utc_offset" ? minutes(ms + offset) + suffix(offset) : `${minutes(ms)}Z`;
}
