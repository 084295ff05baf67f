import { expect, it } from "vitest";
import { type Draft, declaringUtf8, resourceName } from "./draft.ts";
import { DraftStore } from "./draft-store.ts";

const draft = (id: string, editedAt = 1, text = "{}"): Draft => ({
  id,
  kind: "form",
  name: id,
  text,
  removed: [],
  editedAt,
});

/** Rejects values of more than 200 characters. */
function memory(items = new Map<string, string>()): () => Storage {
  return () => ({
    length: items.size,
    key: (at) => [...items.keys()][at] ?? null,
    getItem: (key) => items.get(key) ?? null,
    removeItem: (key) => items.delete(key),
    clear: () => items.clear(),
    setItem(key, value) {
      if (value.length > 200) throw new DOMException("", "QuotaExceededError");
      items.set(key, value);
    },
  });
}

it("lists a user's own drafts, the most recent first, and skips damaged ones", () => {
  const storage = memory();
  const ada = new DraftStore(["ada"], storage);
  ada.put(draft("old", 1));
  ada.put(draft("new", 2));
  storage().setItem(ada.keyOf("damaged"), "{");
  expect(new DraftStore(["ada"], storage).list().map((it) => it.id)).toEqual(["new", "old"]);
  expect(new DraftStore(["ad"], storage).list()).toEqual([]);
});

it("reports full storage, and keeps the draft in memory until it fits", () => {
  const store = new DraftStore(["ada"], memory());
  store.put(draft("a"));
  const large = draft("a", 2, " ".repeat(200));
  expect(store.put(large)).toBe("The browser's storage is full");
  expect([store.list(), store.hasUnstored]).toEqual([[large], true]);
  expect([store.put(draft("a")), store.hasUnstored]).toEqual([undefined, false]);
});

it("gives a file the extension of its kind, and a true encoding", () => {
  expect(resourceName({ kind: "bpmn", name: "a.XML " })).toBe("a.XML");
  expect(resourceName({ kind: "dmn", name: "a.bpmn" })).toBe("a.bpmn.dmn");
  expect(resourceName({ kind: "form", name: "" })).toBe("form.form");
  expect(declaringUtf8("<?xml version='1.0' encoding='UTF-16'?><a encoding='x'/>")).toBe(
    "<?xml version='1.0' encoding='UTF-8'?><a encoding='x'/>",
  );
});
