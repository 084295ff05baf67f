/** The gzipped bytes that a browser loads for a page, against their budgets. */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { expect, it } from "vitest";
import type { PackedFile } from "./pack.ts";

const KB = 1024;

/** The first page's JavaScript in the last release. Load a new page on demand instead of raising it. */
const FIRST_SCRIPT_BYTES_MAX = 97_825;

function readPack(): Map<string, Buffer> {
  const pack = readFileSync(new URL("../pack/console.pack", import.meta.url));
  let end = pack.indexOf("\n") + 1;
  const { files } = JSON.parse(pack.subarray(0, end).toString()) as { files: PackedFile[] };
  return new Map(
    files.map(({ path, length }) => {
      end += length;
      return [path, pack.subarray(end - length, end)];
    }),
  );
}

const bodies = readPack();

/** The files whose paths have these prefixes, and all that they load statically. */
function closure(...prefixes: string[]): string[] {
  const paths = new Set(
    [...bodies.keys()].filter((path) => prefixes.some((it) => path.startsWith(it))),
  );
  for (const path of paths) {
    const text = gunzipSync(bodies.get(path) ?? "").toString();
    for (const [, name] of text.matchAll(/(?:(?:from|import)"\.|="\/console\/assets)\/([^"]+)"/g)) {
      paths.add(`assets/${name}`);
    }
  }
  return [...paths];
}

const size = (paths: readonly string[]): number =>
  paths.reduce((sum, path) => sum + (bodies.get(path)?.length ?? Number.NaN), 0);

const first = closure("index.html");

/** The bytes that a chunk adds to the first page. */
const added = (name: string): number =>
  size(closure(`assets/${name}-`).filter((it) => !first.includes(it)));

it("the first page is small, with and without a diagram", () => {
  const script = size(first.filter((it) => it.endsWith(".js")));
  expect(script).toBeGreaterThan(10 * KB);
  expect(script).toBeLessThanOrEqual(FIRST_SCRIPT_BYTES_MAX);
  expect(size(first)).toBeLessThan(120 * KB);
  expect(added("diagram-viewer")).toBeGreaterThan(10 * KB);
  expect(size(first) + added("diagram-viewer")).toBeLessThan(180 * KB);
});

it.each([
  ["admin", 20],
  ["json-codemirror", 130],
  ["bpmn-modeler", 600],
  ["dmn-modeler", 480],
  ["form-modeler", 520],
])("%s loads on demand, within %d KB", (name, budget) => {
  expect(added(name)).toBeGreaterThan(1 * KB);
  expect(added(name)).toBeLessThan(budget * KB);
});
