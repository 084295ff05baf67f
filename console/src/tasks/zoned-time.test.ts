import { afterAll, expect, it } from "vitest";
import { chooseZone, LOCAL } from "../zone.ts";
import { fromWall, toWall } from "./zoned-time.ts";

const JULY = Date.parse("2030-07-01T00:00Z");

afterAll(() => chooseZone(LOCAL));

it.each([
  ["Europe/Berlin", "2030-01-15T09:00", "2030-01-15T09:00+01:00", "2030-01-15T08:00Z"],
  ["Europe/Berlin", "2030-07-15T01:00", "2030-07-15T01:00+02:00", "2030-07-14T23:00Z"],
  // Of a repeated time, the first.
  ["Europe/Berlin", "2030-10-27T02:30", "2030-10-27T02:30+02:00", "2030-10-27T00:30Z"],
  ["America/St_Johns", "2030-01-15T20:30", "2030-01-15T20:30-03:30", "2030-01-16T00:00Z"],
  ["UTC", "2030-01-15T00:00", "2030-01-15T00:00+00:00", "2030-01-15T00:00Z"],
  ["Europe/Berlin", "01:00", "01:00+02:00", "23:00Z"],
  ["America/New_York", "23:00", "23:00-04:00", "03:00Z"],
])("in %s, stores and shows %s", (zone, wall, withOffset, normalized) => {
  chooseZone(zone);
  const formats = ["utc_offset", "utc_normalized", "no_timezone"];
  const stored = formats.map((it) => fromWall(wall, it, JULY));
  expect(stored).toEqual([withOffset, normalized, wall]);
  expect(stored.map((it) => toWall(it, JULY))).toEqual([wall, wall, wall]);
});

it("moves a skipped time forward, and shows the second of a repeated time", () => {
  chooseZone("Europe/Berlin");
  expect(fromWall("2030-03-31T02:30", "utc_offset")).toBe("2030-03-31T03:30+02:00");
  expect(toWall("2030-10-27T01:30:45.123Z")).toBe("2030-10-27T02:30");
  expect(toWall("2030-10-27T01:30:45")).toBe("2030-10-27T01:30");
});
