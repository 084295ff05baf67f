/** Browser setup for a test file whose process ids share a prefix. */
import type { Browser, BrowserContextOptions } from "playwright-core";
import { afterAll, afterEach, beforeAll } from "vitest";
import { browse, Person } from "./person.ts";
import { api, search } from "./server.ts";

/**
 * Returns a function that opens a page. After each test, page errors fail it and its instances are canceled, so that
 * they cannot crowd the lists of another test.
 */
export function session(
  prefix: string,
): (path: string, options?: BrowserContextOptions) => Promise<Person> {
  let browser: Browser;
  const people: Person[] = [];
  beforeAll(async () => {
    browser = await browse();
  });
  afterAll(() => browser.close());
  afterEach(async () => {
    try {
      await Promise.all(people.splice(0).map((it) => it.leave()));
    } finally {
      const roots = await search("process-instances", {
        processDefinitionId: { $like: `${prefix}*` },
        parentProcessInstanceKey: { $exists: false },
        state: "ACTIVE",
      });
      await Promise.all(
        roots.map((it) => api(`/v2/process-instances/${it.processInstanceKey}/cancellation`, {})),
      );
    }
  });
  return async (path, options) => {
    const person = await Person.at(browser, path, options);
    people.push(person);
    return person;
  };
}
