import { expect, it } from "vitest";
import { NO_FILES, submission } from "./submission.ts";

const submit = (
  stored: string,
  submitted: Record<string, unknown>,
  fields: (string | number)[][],
  typed: string[] = [],
  removed: (string | number)[][] = [],
): string => submission({ stored, initial: JSON.parse(stored), submitted, fields, typed, removed });

it("returns only variables that have a field, unedited ones as they are stored", () => {
  const stored = '{"rate":0.1234567890123456789012,"price":1.50,"other":1}';
  const { rate, price } = JSON.parse(stored);
  expect(submit(stored, { rate, price }, [["rate"], ["price"]])).toBe(
    '{"rate":0.1234567890123456789012,"price":1.50}',
  );
});

it("notices an edit that rounds to the stored number", () => {
  const stored = '{"id":12345678901234567890}';
  expect(submit(stored, JSON.parse(stored), [["id"]], ["12345678901234567891"])).toBe(
    '{"id":12345678901234567891}',
  );
});

it("refuses two typed numbers that it cannot tell apart", () => {
  const typed = ["9007199254740993", "9007199254740992"];
  expect(() => submit("{}", { a: 2 ** 53, b: 2 ** 53 }, [["a"], ["b"]], typed)).toThrow(
    /cannot tell/,
  );
});

it("writes an empty file picker as a list", () => {
  const stored = '{"rows":[{"id":1,"sku":"a"},{"id":2,"sku":"b"}]}';
  const initial = { rows: ["a", "b"].map((sku) => ({ sku, scan: null })) };
  const submitted = { rows: [{ sku: "b", scan: NO_FILES }] };
  const fields = ["sku", "scan"].map((it) => ["rows", 0, it]);
  expect(
    submission({ stored, initial, submitted, fields, typed: [], removed: [["rows", 0]] }),
  ).toBe('{"rows":[{"id":2,"sku":"b","scan":[]}]}');
});

it("replaces the object value of a single field as a whole", () => {
  expect(submit('{"a":{"x":1,"y":"[,:"}}', { a: { x: 2 } }, [["a"]])).toBe('{"a":{"x":2}}');
});

it("keeps members without a field in an edited row, and gives none to an added row", () => {
  const rows = [{ sku: "edited" }, { sku: "added" }];
  expect(
    submit('{"rows":[{"id":"[,:","sku":"a"}]}', { rows }, [
      ["rows", 0, "sku"],
      ["rows", 1, "sku"],
    ]),
  ).toBe('{"rows":[{"id":"[,:","sku":"edited"},{"sku":"added"}]}');
});

const ROWS = '{"rows":[{"id":1,"sku":"a"},{"id":2,"sku":"a"}]}';

it.each([
  ["an edit of another row", [0], ["b"], '{"id":2,"sku":"b"}'],
  ["a row that looks the same", [0], ["a"], '{"id":2,"sku":"a"}'],
  ["an added row in its place", [1], ["a", "b"], '{"id":1,"sku":"a"},{"sku":"b"}'],
  ["the removal of an added row", [2, 0], ["b"], '{"id":2,"sku":"b"}'],
])("keeps each row's members after a removal and %s", (_, indexes, skus, expected) => {
  const rows = skus.map((sku) => ({ sku }));
  const fields = skus.map((_, at) => ["rows", at, "sku"]);
  const removed = indexes.map((at) => ["rows", at]);
  expect(submit(ROWS, { rows }, fields, [], removed)).toBe(`{"rows":[${expected}]}`);
});

it("sends a list whose last row was removed", () => {
  const first = ["rows", 0];
  expect(submit(ROWS, {}, [], [], [first, first])).toBe('{"rows":[]}');
});

it("follows a nested list whose own row moves", () => {
  const all = [{ rows: [{ sku: "b" }] }];
  const removed = [
    ["all", 1, "rows", 0],
    ["all", 0],
  ];
  expect(submit(`{"all":[{},${ROWS}]}`, { all }, [["all", 0, "rows", 0, "sku"]], [], removed)).toBe(
    '{"all":[{"rows":[{"id":2,"sku":"b"}]}]}',
  );
});

it("keeps rows whose fields are all hidden", () => {
  const stored = '{"rows":[{"id":1},{"id":2},{"id":3}]}';
  expect(submit(stored, { rows: [null, { sku: "b" }] }, [["rows", 1, "sku"]])).toBe(
    '{"rows":[{"id":1},{"id":2,"sku":"b"},{"id":3}]}',
  );
});
