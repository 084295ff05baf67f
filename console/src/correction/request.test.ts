import { expect, it } from "vitest";
import { CORRECTIONS_MAX, REQUEST_BYTES_MAX, split } from "./request.ts";

const lengthsOf = (items: string[]) =>
  split(items.map((item) => ({ item }))).map((it) => it.length);

it("splits corrections by their number", () => {
  expect(lengthsOf([])).toEqual([]);
  expect(lengthsOf(Array(CORRECTIONS_MAX).fill("{}"))).toEqual([CORRECTIONS_MAX]);
  expect(lengthsOf(Array(CORRECTIONS_MAX + 1).fill("{}"))).toEqual([CORRECTIONS_MAX, 1]);
});

it("splits corrections by their size in bytes, and sends an oversized one alone", () => {
  const twoFifths = "ä".repeat(REQUEST_BYTES_MAX / 5);
  expect(lengthsOf(Array(5).fill(twoFifths))).toEqual([2, 2, 1]);
  expect(lengthsOf(["{}", "x".repeat(REQUEST_BYTES_MAX + 1), "{}", "{}"])).toEqual([1, 1, 2]);
});
