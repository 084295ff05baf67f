/** What the tests of the instance page look at, in the browser and through the API. */
import type { Locator } from "playwright-core";
import type { Person } from "./person.ts";
import { search } from "./server.ts";

export const shapeOf = (me: Person, id: string): Locator =>
  me.page.locator(`.diagram .djs-shape[data-element-id="${id}"]`);

export const region = (me: Person, name: string): Locator =>
  me.page.getByRole("region", { name, exact: true });

/** The ids of the active elements of an instance, sorted. */
export const activeIn = async (processInstanceKey: string): Promise<string[]> =>
  (await search("element-instances", { processInstanceKey, state: "ACTIVE" }))
    .filter((it) => it.type !== "PROCESS")
    .map((it) => it.elementId ?? "")
    .sort();

/** Whether an element lies wholly within the diagram and the window, and the rendered size of its label's font. */
export const appearance = (
  me: Person,
  id: string,
): Promise<{ isInView: boolean; fontPx: number }> =>
  shapeOf(me, id).evaluate((shape) => {
    const box = shape.getBoundingClientRect();
    const frame = shape.closest(".drawing")?.getBoundingClientRect() ?? new DOMRect();
    const isInView =
      box.width > 0 &&
      box.left >= frame.left &&
      box.right <= frame.right &&
      box.top >= Math.max(0, frame.top) &&
      box.bottom <= Math.min(innerHeight, frame.bottom);
    const label = shape.querySelector("text");
    const scale = label?.getScreenCTM()?.a ?? 0;
    return {
      isInView,
      fontPx: label ? Number.parseFloat(getComputedStyle(label).fontSize) * scale : 0,
    };
  });

/** How long a busy machine may take to show something. */
export const SOON = { timeout: 20_000 };
