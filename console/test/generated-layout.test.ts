/** Diagrams of models that have no layout, or only a part of one. */
import { expect, it } from "vitest";
import { decisions, diagram, file, nested, simple, tangled } from "./bare-models.ts";
import { appearance, SOON, shapeOf } from "./instance-page.ts";
import { api, completeAll, deploy, search, start } from "./server.ts";
import { session } from "./session.ts";

const at = session("bare-");

const GENERATED = "This layout is generated.";

it("generates a layout with working overlays, and says what it cannot show", async () => {
  const pools =
    '<collaboration id="all"><participant id="one" processRef="bare-drawn"/><participant id="two" processRef="bare-nested"/></collaboration>';
  const partial = diagram("bare-drawn", "bare-drawn_start", "bare-drawn_work");
  await deploy({
    "bare.bpmn": file(pools, simple("bare-drawn"), nested("bare-nested"), partial),
    "tangled.bpmn": file(tangled("bare-tangled")),
    "bare.dmn": decisions("bare-price", "20230324"),
  });
  const instance = async (id: string) => `/instances/${(await start(id)).processInstanceKey}`;
  const path = await instance("bare-nested");
  await completeAll("bare-reserve");
  const me = await at(path);
  await me.sees(`${GENERATED} Not shown: pools and message flows.`);
  await expect.poll(() => appearance(me, "check"), SOON).toMatchObject({ isInView: true });
  await me.page.locator('[data-container-id="check"] .badge .active').waitFor();
  await me.page.locator('.taken[data-element-id="begin-check"]').waitFor({ state: "attached" });
  await shapeOf(me, "check").click();
  await me.page.locator('.chosen[data-element-id="check"]').waitFor();
  expect(await me.barriers()).toEqual([]);

  await me.page.goto(`/console${path}?replay=last`);
  await me.sees(GENERATED);
  await me.page.locator('.taken[data-element-id="reserve"]').waitFor();

  // The file has shapes for this process, but no edge.
  await me.page.goto(`/console${await instance("bare-drawn")}`);
  await me.sees("The layout lacks 1 element: bare-drawn_start-bare-drawn_work.");
  await me.press("Generate a layout");
  await me.sees(GENERATED);
  await me.page.locator(".taken.djs-connection").waitFor({ state: "attached" });

  await me.page.goto(`/console${await instance("bare-tangled")}`);
  await me.sees("This model has no layout, and none could be generated for it.");
  await me.sees("History");

  const decision = { decisionDefinitionId: "bare-price" };
  await api("/v2/decision-definitions/evaluation", decision);
  const [evaluation] = await search("decision-instances", decision);
  await me.page.goto(`/console/decisions/${evaluation?.decisionEvaluationInstanceKey}`);
  await me.sees(`${GENERATED} Not shown: Pricing.`);
  await me.page.locator('.graph .taken[data-element-id="bare-price-base"]').waitFor();
  expect(await me.page.locator(".graph .djs-connection").count()).toBe(3);
});
