import { expect, it } from "vitest";
import { findParents } from "./scopes.ts";

it("finds the scopes of several children among 1 500 with 11 searches", async () => {
  const candidates = Array.from({ length: 1_500 }, (_, at) => `scope ${at}`);
  const parents = { a: "scope 0", b: "scope 1023", c: "scope 1499", d: "process" };
  let searches = 0;
  const found = await findParents(Object.keys(parents), candidates, async (scopes) => {
    searches += 1;
    return Object.entries(parents).flatMap(([child, it]) => (scopes.includes(it) ? child : []));
  });
  expect(found).toEqual(["scope 0", "scope 1023", "scope 1499", undefined]);
  expect(searches).toBe(11);
});
