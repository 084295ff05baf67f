import { expect, it } from "vitest";
import { dateOrder, parseDate, parseTime } from "./typed-date.ts";

it.each([
  ["en-US", "2027-04-01"],
  ["en-US", "4/1/2027"],
  ["en-GB", "01/04/2027"],
  ["de-DE", " 1.4.2027 "],
  ["ja-JP", "2027/4/1"],
])("reads the first of April in %s from %s", (locale, text) => {
  expect(parseDate(text, dateOrder(locale))).toEqual(new Date(2027, 3, 1));
});

it.each(["2027-02-30", "13/1/2027", "4/1/27", "4/1", "0027-04-01", "1 Apr 2027", "2027-04-01 10"])(
  "rejects %s",
  (text) => expect(parseDate(text, dateOrder("en-US"))).toBeUndefined(),
);

it("reads times of both clocks", () => {
  const texts = ["14:30", "2:30 PM", "12 am", "9", "10:30:45"];
  expect(texts.map(parseTime)).toEqual([870, 870, 0, undefined, undefined]);
});
