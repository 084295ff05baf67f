/** Drafts of tasks. */
import { describe, expect, it } from "vitest";
import { field } from "./forms.ts";
import { complete, has, inbox, NOTE, POLL } from "./inbox.ts";
import type { Person } from "./person.ts";
import { PASSWORD } from "./protected-server.ts";

const { as, api, start, deploy, taskOf, variablesOf, setVariables } = inbox();

const drafts = (me: Person) =>
  me.page.evaluate(() => Object.keys(localStorage).filter((it) => it.includes("draft.")).length);

describe("a draft", () => {
  it("survives a change of task and two reloads, is only its user's, and ends with its task", async () => {
    await deploy("draft", NOTE);
    const [one, two] = [await start("draft", "one"), await start("draft", "two")];
    const me = await as("ada", one.path);
    await me.type("note", "first");
    await me.press(/Check refund.*two/);
    await has(me, "note", "");
    await me.type("note", "second");
    await me.press(/Check refund.*one.*Draft/);
    for (const _ of [1, 2]) {
      await has(me, "note", "first");
      await me.settled();
      await me.page.reload();
    }
    for (const [user, note] of [
      ["ben", ""],
      ["ada", "first"],
    ] as const) {
      await me.switchUser(user, PASSWORD);
      await me.page.goto(`/console${one.path}`);
      await has(me, "note", note);
      await me.settled();
      expect(await me.page.locator(".task", { hasText: "Draft" }).count()).toBe(note ? 2 : 0);
    }
    await complete(me);
    await has(me, "note", "second");
    expect(await variablesOf(one.instance)).toEqual({ note: '"first"' });
    expect(await drafts(me)).toBe(1);
    await api("POST", `/user-tasks/${two.key}/completion`, {});
    await me.page.goto("/console/tasks?process=draft");
    await expect.poll(() => drafts(me), POLL).toBe(0);
  });

  it.each(["a form", "JSON"])("of %s does not overwrite what changed meanwhile", async (kind) => {
    const id = `changed-${kind.length}`;
    await deploy(id, kind === "JSON" ? undefined : [...NOTE, field("number", "total")]);
    const started = await start(id, "one", { note: "old", total: 1 });
    const me = await as("ada", started.path);
    await (kind === "JSON"
      ? me.type("Variables to set", '{"note":"mine"}')
      : me.type("note", "mine"));
    await me.sees("Draft saved");
    await setVariables(started, { note: "theirs", total: 2 });
    await me.page.reload();
    await me.page.getByLabel("Newer value of note").getByText("theirs").waitFor();
    if (kind !== "JSON") await has(me, "total", "1");
    await me.press("Complete and next");
    await me.sees("Nothing was saved");
    expect((await taskOf(started)).state).toBe("CREATED");
    await complete(me, "Complete with my values");
    expect(await variablesOf(started.instance)).toEqual({
      note: '"mine"',
      total: kind === "JSON" ? "2" : "1",
    });
  });

  it("keeps long numbers, the rows of a list and stored files, and can be discarded", async () => {
    const kind = field("select", "kind", { valuesExpression: '=["a"]' });
    const components = [field("textfield", "sku"), kind];
    const list = {
      type: "dynamiclist",
      path: "rows",
      isRepeating: true,
      allowAddRemove: true,
      components,
    };
    await deploy("exact", [field("number", "account"), list, field("filepicker", "scan")]);
    const rows = [1, 2].map((id) => ({ id, sku: `s${id}`, kind: "gone" }));
    const started = await start("exact", "one", { rows, scan: "kept" });
    const me = await as("ada", started.path);
    await me.type("account", "5");
    await me.press("Discard draft");
    await me.sees("Discarded the draft.");
    await has(me, "account", "");
    expect(await drafts(me)).toBe(0);
    await me.type("account", "1234567890123456789");
    await me.press("Remove list item 1");
    await has(me, "sku", "s2");
    const file = { name: "a.txt", mimeType: "text/plain", buffer: Buffer.from("a") };
    await me.page.locator("input[type=file]").setInputFiles(file);
    await me.sees("a.txt");
    await me.page.reload();
    await me.sees("A draft cannot hold files.");
    await has(me, "account", "1234567890123456789");
    await complete(me);
    expect(await variablesOf(started.instance)).toEqual({
      account: "1234567890123456789",
      rows: JSON.stringify(rows.slice(1)),
      scan: '"kept"',
    });
  });

  it.each(["full", "disabled"])(
    "that a %s storage refuses is reported, and kept in the tab",
    async (state) => {
      await deploy(state, NOTE);
      const [one] = [await start(state, "one"), await start(state, "two")];
      const me = await as("admin", one.path);
      await me.page.addInitScript((state) => {
        const get = () => {
          throw new DOMException("Access is denied.", "SecurityError");
        };
        if (state === "disabled")
          return void Object.defineProperty(window, "localStorage", { get });
        for (let size = 2 ** 23; size >= 1; size /= 2) {
          try {
            localStorage.setItem(String(size), "x".repeat(size));
          } catch {
            // The next size may fit.
          }
        }
      }, state);
      await me.page.reload();
      await me.type("note", "typed");
      await me.sees(`Your draft is not saved: this browser's storage is ${state}`);
      await me.press(/Check refund.*two/);
      await has(me, "note", "");
      await me.press(/Check refund.*one/);
      await has(me, "note", "typed");
      await me.sees("Your draft is not saved");
      await complete(me);
      expect(await variablesOf(one.instance)).toEqual({ note: '"typed"' });
    },
  );
});
