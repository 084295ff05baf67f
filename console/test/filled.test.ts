/** The console on the data of the global setup: counts and lists stay true at size, and real models are drawn. */
import { describe, expect, inject, it } from "vitest";
import { FAILED_ORDERS, ITERATIONS, ORDERS, PARCELS } from "./fill/fill.ts";
import { open } from "./navigation.ts";
import { search } from "./server.ts";
import { session } from "./session.ts";

// Not `fill-`: a session cancels the instances with its prefix.
const at = session("filled-");
const filled = inject("filled");
const publicInstances = filled?.publicInstances ?? [];

/** The number as the console writes it, with any space between thousands. */
const written = (number: number): string => number.toLocaleString("en").replaceAll(",", "\\s");

describe.skipIf(!filled)("on a filled server", () => {
  it("counts every instance, and calls a capped count capped", async () => {
    const me = await at("/");
    const row = me.page.getByRole("row").filter({ hasText: /^Parcel/ });
    await row.getByText(new RegExp(`^${written(PARCELS)}$`)).waitFor();
    await open(me, "/instances");
    await me.sees(/more than 10\s000/i);
    await me.type("Search", `fill-parcel-${PARCELS - 1}`);
    await me.key("Enter");
    await me.page.getByRole("heading", { name: `fill-parcel-${PARCELS - 1}` }).waitFor();
  });

  it("shows an incident two calls down on the root instance", async () => {
    const me = await at("/instances?process=fill-order");
    await me.sees(`${ORDERS} found`);
    await open(me, "/instances?process=fill-order&state=incident");
    await me.sees(`${FAILED_ORDERS} found`);
    await open(me, `/instances/${filled?.failedOrder}`);
    await me.sees(/acquirer/);
  });

  it("counts the tokens of a multi-instance", async () => {
    const me = await at(`/instances/${filled?.multiInstance}`);
    const tokens = new RegExp(`^${written(ITERATIONS - 1)}$`);
    await me.page.locator(".badge .active", { hasText: tokens }).first().waitFor();
    await me.page.locator(".badge .incident", { hasText: /\b1$/ }).first().waitFor();
  });

  it.skipIf(publicInstances.length === 0)("draws the five largest public models", async () => {
    const me = await at("/nowhere");
    for (const { file, key, task } of publicInstances.slice(0, 5)) {
      const active = { processInstanceKey: key, elementId: task, state: "ACTIVE" };
      expect(await search("element-instances", active), file).not.toEqual([]);
      await open(me, `/instances/${key}`);
      await me.page.locator(".badge").filter({ visible: true }).first().waitFor();
      expect(await me.page.locator(".failed[role=alert]").allInnerTexts(), file).toEqual([]);
    }
  });
});
