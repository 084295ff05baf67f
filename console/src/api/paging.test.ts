import { afterEach, expect, it, vi } from "vitest";
import { isPartial, searchAll } from "./paging.ts";

afterEach(() => vi.unstubAllGlobals());

/** A search over the numbers below `total`, which counts to 10 000 as the API does. */
function serve(total: number, hasCursor: boolean): void {
  vi.stubGlobal("fetch", async (_: string, { body }: { body: string }) => {
    const { limit, after, from } = JSON.parse(body).page;
    const start = Number(after ?? from ?? 0);
    const items = Array.from({ length: Math.min(limit, total - start) }, (_, at) => start + at);
    const endCursor = hasCursor ? String(start + items.length) : null;
    const page = {
      totalItems: Math.min(total, 10_000),
      hasMoreTotalItems: total > 10_000,
      endCursor,
    };
    return Response.json({ items, page });
  });
}

it.each([
  [0, true],
  [10_000, true],
  [20_000, true],
  [10_001, false],
])("reads all %i rows", async (total, hasCursor) => {
  serve(total, hasCursor);
  const found = await searchAll<number>("/search", {});
  expect(new Set(found.items).size).toBe(total);
  expect(isPartial(found)).toBe(false);
});

it("marks a result that stopped at the maximum as partial", async () => {
  serve(300, true);
  const found = await searchAll("/search", {}, { max: 200 });
  expect([found.items.length, isPartial(found)]).toEqual([200, true]);
});
