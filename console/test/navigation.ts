/** Finds the console's pages by following its navigation, so that a new page is covered without being listed. */
import type { Locator } from "playwright-core";
import type { Person } from "./person.ts";

const BASE = "/console";

/** The options of a test that visits every page. */
export const ALL_PAGES = { timeout: 300_000 };

async function pathsIn(parent: Locator): Promise<string[]> {
  const links = await parent
    .locator(`a[href^="${BASE}"]`)
    .evaluateAll((all) => all.map((it) => it.getAttribute("href") ?? ""));
  return links.map((it) => it.slice(BASE.length) || "/");
}

/** The pages in the top bar, home included. */
export async function topLevelPaths(me: Person): Promise<string[]> {
  const bar = me.page.getByRole("banner");
  await bar.getByRole("navigation").getByRole("link").first().waitFor();
  return [...new Set(await pathsIn(bar))];
}

/** The tabs and sections of the open page. */
export const sectionPaths = (me: Person): Promise<string[]> =>
  pathsIn(me.page.getByRole("main").getByRole("navigation"));

export async function open(me: Person, path: string): Promise<void> {
  await me.page.goto(`${BASE}${path}`);
  await me.settled();
}
