import { afterEach, describe, expect, it } from "vitest";
import { fromDateInput, fullMoment, moment, toDateInput, toDateTimeInput } from "./format.ts";
import { chooseZone, isZone, LOCAL } from "./zone.ts";

afterEach(() => chooseZone(LOCAL));

describe("times in the chosen zone", () => {
  it("omit the date only if it is today there", () => {
    const [at, now] = ["2026-01-31T18:00:09Z", new Date("2026-01-31T19:00:00Z")];
    chooseZone("UTC");
    expect([moment(at, now), fullMoment(at)]).toEqual(["18:00:09", "2026-01-31 18:00:09 UTC"]);
    chooseZone("Asia/Kolkata");
    expect(moment(at, now)).toBe("2026-01-31 23:30:09");
    chooseZone("America/St_Johns");
    expect(fullMoment(at)).toBe("2026-01-31 14:30:09 UTC-03:30");
  });

  it.each([
    ["Europe/Berlin", "2026-03-29T01:59", "2026-03-29T00:59"],
    ["Europe/Berlin", "2026-03-29T03:00", "2026-03-29T01:00"],
    // Occurs twice.
    ["Europe/Berlin", "2026-10-25T02:30", "2026-10-25T00:30"],
    ["Europe/Berlin", "2026-10-25T03:00", "2026-10-25T02:00"],
    ["America/New_York", "2026-11-01T01:30", "2026-11-01T05:30"],
    ["Australia/Lord_Howe", "2026-10-04T02:30", "2026-10-03T15:30"],
    ["Pacific/Kiritimati", "2026-01-01T00:00", "2025-12-31T10:00"],
  ])("convert in %s between %s and %s UTC", (zone, wall, utc) => {
    chooseZone(zone);
    expect(fromDateInput(wall)).toBe(`${utc}:00.000Z`);
    expect(toDateTimeInput(`${utc}Z`)).toBe(wall);
  });

  it("move forward when DST skips them, even at the start of a day", () => {
    chooseZone("Europe/Berlin");
    expect(toDateTimeInput(fromDateInput("2026-03-29T02:30"))).toBe("2026-03-29T03:30");
    chooseZone("America/Santiago");
    expect(fromDateInput("2026-09-06")).toBe("2026-09-06T04:00:00.000Z");
    expect(toDateInput("2026-09-06T04:00:00Z")).toBe("2026-09-06");
    expect(toDateInput("2026-09-06T03:59:59Z")).toBe("2026-09-05");
  });

  it("are empty for malformed input", () => {
    expect(["", "soon", "2026-13-01"].map(fromDateInput)).toEqual(["", "", ""]);
    expect([null, "", "soon"].map(toDateInput)).toEqual(["", "", ""]);
    expect(moment("soon")).toBe("soon");
    expect(["Mars/Olympus", "", "utc"].map(isZone)).toEqual([false, false, true]);
  });
});
