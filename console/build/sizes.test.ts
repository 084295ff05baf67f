/** What a browser has to load for the first page, against the budget. */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import type { PackedFile } from "./pack.ts";

const KB = 1024;

it("the first page is small, with and without a diagram", () => {
  const pack = readFileSync(new URL("../pack/console.pack", import.meta.url));
  const head = pack.subarray(0, pack.indexOf("\n")).toString();
  const { files } = JSON.parse(head) as { files: PackedFile[] };
  const sum = (pattern: RegExp) =>
    files.filter(({ path }) => pattern.test(path)).reduce((bytes, { length }) => bytes + length, 0);
  const first = sum(/^index\.html|^assets\/index-/);
  // Parts that several viewers share have names of their own.
  const diagram = sum(
    /^assets\/(?!index-|admin-|analytics-|inbox-|form-viewer|graph-viewer|json-codemirror)/,
  );
  const editor = sum(/^assets\/json-codemirror-/);
  expect(editor).toBeGreaterThan(10 * KB);
  expect(editor).toBeLessThan(120 * KB);
  const admin = sum(/^assets\/admin-/);
  expect(admin).toBeGreaterThan(1 * KB);
  expect(admin).toBeLessThan(20 * KB);
  expect(first).toBeGreaterThan(10 * KB);
  expect(diagram).toBeGreaterThan(10 * KB);
  expect(first).toBeLessThan(120 * KB);
  expect(first + diagram).toBeLessThan(180 * KB);
});
