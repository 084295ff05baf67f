import { afterEach, expect, it, vi } from "vitest";
import { isPartial, pageAfter, searchAll } from "./paging.ts";

afterEach(() => vi.unstubAllGlobals());

/** A search over the numbers below `total`, which counts to 10 000 as the API does. */
function serve(total: number, hasCursor: boolean, rowsMax = total): void {
  vi.stubGlobal("fetch", async (_: string, { body }: { body: string }) => {
    const { limit, after, from } = JSON.parse(body).page;
    const start = Number(after ?? from ?? 0);
    const length = Math.min(limit, rowsMax, total - start);
    const items = Array.from({ length }, (_, at) => start + at);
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

it.each([9_000, 12_000])("reads %i rows from pages that their size cuts short", async (total) => {
  serve(total, true, 4_172);
  const found = await searchAll<number>("/search", {});
  expect(found.items).toEqual(Array.from({ length: total }, (_, at) => at));
  expect(isPartial(found)).toBe(false);
});

it("offers more of a list until it is complete or a page is empty", () => {
  const page = (...items: number[]) => ({ items, page: { totalItems: 3, endCursor: "end" } });
  expect(pageAfter([page(1)], 100)).toEqual({ after: "end" });
  expect(pageAfter([page(1), page(2, 3)], 100)).toBeUndefined();
  expect(pageAfter([page(1), page()], 100)).toBeUndefined();
});
