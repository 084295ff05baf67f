import { expect, it } from "vitest";
import { toDateTimeInput } from "../format.ts";
import { rangeParameters, readRange } from "./range.ts";
import { axisTop, heatColor, heatLevels } from "./scale.ts";

it("a preset ends with the bucket that contains now", () => {
  const now = Date.parse("2031-01-20T10:17:05Z");
  expect(rangeParameters("1h", now)).toEqual({
    from: "2031-01-20T09:18:00.000Z",
    to: "2031-01-20T10:18:00.000Z",
    resolution: "PT1M",
  });
  expect(toDateTimeInput(rangeParameters("30d", now).to)).toMatch(/T00:00$/);
});

it("instants in the URL win over a preset", () => {
  expect(readRange(new URLSearchParams("range=7d"))).toBe("7d");
  expect(readRange(new URLSearchParams("range=7d&from=x"))).toEqual({ from: "x", to: "" });
  expect(readRange(new URLSearchParams("range=toString"))).toBe("24h");
});

it("the largest value has the strongest colour, and 0 has none", () => {
  const levels = (max: number, values: number[]) =>
    values.map((value) =>
      heatLevels(5).findIndex((it) => it.color === heatColor(heatLevels(max), value)),
    );
  expect(levels(100, [0, 1, 20, 21, 100])).toEqual([-1, 0, 0, 1, 4]);
  expect(levels(2, [1, 2])).toEqual([2, 4]);
  expect(heatLevels(0)).toEqual([]);
});

it("an axis ends at a round number", () => {
  expect([0, 1, 3, 20, 21, 1_234].map(axisTop)).toEqual([2, 2, 4, 20, 40, 1_400]);
});
