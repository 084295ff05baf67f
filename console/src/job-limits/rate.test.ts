import { expect, it } from "vitest";
import { parseRate, rateText } from "./rate.ts";

it.each([
  ["10/s", "10/1s"],
  ["500 / 15 m", "500/15m"],
  ["1/1.5s", "1/1500ms"],
  ["7/48h", "7/2d"],
])("reads %s and prints it as %s", (given, printed) => {
  expect(rateText(parseRate(given))).toBe(printed);
});

it.each(["10", "0/s", "-1/s", "1.5/s", "10/", "10/0s", "10/week", "/s"])("rejects %s", (text) => {
  expect(() => parseRate(text)).toThrow("is not a rate");
});
