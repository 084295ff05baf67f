import { afterEach, expect, it, vi } from "vitest";
import { baseOf, changedSince, Drafts, namesIn, withBase } from "./drafts.ts";

const TASK = { userTaskKey: "7", creationDate: "2030-01-01T00:00:00Z" };
const EDITS = { base: [], text: "{" };

function storage(setItem?: () => void): Map<string, string> {
  const items = new Map<string, string>();
  vi.stubGlobal("localStorage", {
    getItem: (key: string) => items.get(key) ?? null,
    setItem: setItem ?? ((key: string, text: string) => items.set(key, text)),
    removeItem: (key: string) => items.delete(key),
  });
  return items;
}

afterEach(() => vi.unstubAllGlobals());

it("returns a draft only to its user, and not for a later task with the same key", () => {
  storage();
  expect(new Drafts("ada").save(TASK, EDITS)).toBeUndefined();
  expect(new Drafts("ada").of(TASK)).toMatchObject(EDITS);
  expect(new Drafts("ben").of(TASK)).toBeUndefined();
  expect(new Drafts("ada").of({ ...TASK, creationDate: "2031-01-01T00:00:00Z" })).toBeUndefined();
});

it.each(["{", "null", '{"base":1}'])("ignores the damaged draft %s", (text) => {
  storage().set("adadraft.7", text);
  expect(new Drafts("ada").of(TASK)).toBeUndefined();
});

it.each([
  ["QuotaExceededError", "full"],
  ["SecurityError", "disabled"],
])("reports a %s, and keeps the draft in memory", (name, cause) => {
  storage(() => {
    throw new DOMException("", name);
  });
  const drafts = new Drafts("ada");
  expect(drafts.save(TASK, EDITS)).toContain(cause);
  expect(drafts.of(TASK)).toMatchObject(EDITS);
  drafts.remove("7");
  expect(drafts.of(TASK)).toBeUndefined();
});

it("starts edited variables from their old values, and all others from the current ones", () => {
  const opened = new Map(Object.entries({ a: "1", b: "1", c: "1" }));
  const current = new Map(Object.entries({ a: "2", b: "2", c: "1", d: "2" }));
  const draft = { base: baseOf(opened, namesIn('{"a": "b", "c" : 5, "d": "\\": ')) };
  expect(Object.fromEntries(withBase(current, draft))).toEqual({ a: "1", b: "2", c: "1" });
  expect(changedSince(current, draft).map((it) => it.name)).toEqual(["a", "d"]);
});
