import { expect, it } from "vitest";
import { Labels, labelText } from "./label.ts";
import { namesOthers, onlyMatch } from "./resolve.ts";

const UUID = "5f0c7d1e-3b52-4c6a-9a77-0d2f6a8e41b9";

const person = (username: string, displayName: string, login: string | null = null) => ({
  ...{ username, displayName, login },
  isStored: false,
});

it.each([
  [person("kim", "kim"), "kim"],
  [person("kim", "Kim Lee"), "Kim Lee (kim)"],
  [person(UUID, "Tom Clerk", "tom"), "Tom Clerk (tom)"],
  [person(UUID, "Tom Clerk"), "Tom Clerk (5f0c7d1e)"],
  [person(UUID, "admin", "admin"), "admin (5f0c7d1e)"],
  [person("kim", "\u202eKim\n"), "Kim (kim)"],
  [person("kim", "\u202e"), "kim"],
])("labels %o as %s", (it, text) => {
  expect(labelText(new Labels().of(it))).toBe(text);
});

it("falls back to the username if name and login are shared", () => {
  const labels = new Labels();
  const people = [person("a", "Tom", "tom"), person("b", "Tom", "tom"), person("c", "Tom", "t")];
  for (const it of [...people, ...people]) labels.add(it);
  expect(people.map((it) => labelText(labels.of(it)))).toEqual(["Tom (a)", "Tom (b)", "Tom (t)"]);
});

it("resolves a name only if it is certain to be that of one person", () => {
  const tom = person(UUID, "Tom Clerk", "tom");
  const found = { items: [tom, person("tomas", "Tomas")], hasMore: false };
  for (const text of ["TOM", "tom clerk", UUID]) expect(onlyMatch(text, found)).toBe(tom);
  expect(onlyMatch("to", found)).toBeUndefined();
  expect(onlyMatch("tom", { ...found, items: [tom, person("tom", "Other")] })).toBeUndefined();
  expect(onlyMatch("tom", { ...found, hasMore: true })).toBeUndefined();
  expect(onlyMatch(UUID, { ...found, hasMore: true })).toBe(tom);
  expect(["tom", "tomas", "to"].map((it) => namesOthers(it, found))).toEqual([true, false, false]);
  expect(namesOthers("to", { ...found, hasMore: true })).toBe(true);
});
