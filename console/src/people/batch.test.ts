import { expect, it, vi } from "vitest";
import { batched } from "./batch.ts";

it("loads the keys of one task together, up to the limit", async () => {
  const load = vi.fn(async (keys: string[]) => new Map(keys.slice(1).map((it) => [it, `${it}!`])));
  const get = batched(load, 3);
  const values = await Promise.all([..."abbcde"].map(get));
  expect(values).toEqual([undefined, "b!", "b!", "c!", undefined, "e!"]);
  await get("f");
  expect(load.mock.calls.map(([keys]) => keys.join(""))).toEqual(["abc", "de", "f"]);
});

it("rejects every key of a failed batch, and no later one", async () => {
  const load = vi.fn(async () => new Map([["a", 1]])).mockRejectedValueOnce(new Error("down"));
  const get = batched(load, 3);
  const results = await Promise.allSettled([get("a"), get("b")]);
  expect(results.map((it) => it.status)).toEqual(["rejected", "rejected"]);
  expect(await get("a")).toBe(1);
});
