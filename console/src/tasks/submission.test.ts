import { expect, it } from "vitest";
import { NO_FILES, submission } from "./submission.ts";

const submit = (
  stored: string,
  submitted: Record<string, unknown>,
  fields: (string | number)[][],
  typed: string[] = [],
): string => submission({ stored, initial: JSON.parse(stored), submitted, fields, typed });

it("sends only variables that have a field, unedited ones as they are stored", () => {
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

it("writes an empty file picker as a list, and still recognizes its row after a removal", () => {
  const stored = '{"rows":[{"id":1,"sku":"a"},{"id":2,"sku":"b"}]}';
  const initial = { rows: ["a", "b"].map((sku) => ({ sku, scan: null })) };
  const submitted = { rows: [{ sku: "b", scan: NO_FILES }] };
  const fields = ["sku", "scan"].map((it) => ["rows", 0, it]);
  expect(submission({ stored, initial, submitted, fields, typed: [] })).toBe(
    '{"rows":[{"id":2,"sku":"b","scan":[]}]}',
  );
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
