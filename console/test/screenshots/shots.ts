/** The list of screenshots. `--all` takes these, and every page of the navigation. */
import type { Person } from "../person.ts";
import type { Demo } from "./demo.ts";

export interface Shot {
  /** The file name, without `.png`. */
  name: string;
  path: string;
  /** Whether the documentation shows it, from `docs/images/`. */
  inDocs?: true;
  /** What to do on the page first. */
  steps?: (me: Person) => Promise<void>;
}

export const shots = (demo: Demo): Shot[] => [
  { name: "console", path: `/instances/${demo.order}`, inDocs: true },
  { name: "repair", path: `/instances/${demo.checkout}`, inDocs: true, steps: fixCurrency },
  { name: "home", path: "/", inDocs: true },
  { name: "task", path: `/tasks/${demo.task}`, inDocs: true },
  { name: "replay", path: `/instances/${demo.order}?replay=3` },
  { name: "instances-of-process", path: "/instances?process=order" },
  { name: "process", path: "/processes?process=order" },
  { name: "decision", path: `/decisions/${demo.decision}` },
  { name: "operations", path: "/operations" },
  { name: "operation", path: `/operations/${demo.operation}` },
  { name: "analytics-of-process", path: "/analytics?process=order" },
  { name: "editor", path: `/instances/${demo.order}`, inDocs: true, steps: editModel },
  { name: "editor-start", path: "/editor" },
  { name: "editor-decision", path: "/editor?new=dmn", steps: (me) => me.sees("No problems") },
  { name: "editor-form", path: "/editor?new=form", steps: (me) => me.sees("No problems") },
  { name: "admin", path: "/admin" },
];

async function fixCurrency(me: Person): Promise<void> {
  await me.press("Repair");
  const drawer = me.page.getByRole("dialog");
  await drawer.getByRole("button", { name: "Set a variable" }).click();
  await drawer.getByPlaceholder("name", { exact: true }).fill("currency");
  await drawer.getByLabel("Value of currency").fill("EUR");
}

async function editModel(me: Person): Promise<void> {
  await me.press("Edit model");
  await me.sees("No problems");
}
