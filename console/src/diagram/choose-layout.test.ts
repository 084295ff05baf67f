// @ts-expect-error the package exports its types under another path
import { BpmnModdle } from "bpmn-moddle";
import { expect, it } from "vitest";
import { diagram, file, flows, nested, process, simple, tangled } from "../../test/bare-models.ts";
import { chooseLayout, type Layout, NoLayout } from "./choose-layout.ts";
import { type Definitions, figuresOf, processOf } from "./definitions.ts";
import { ELEMENTS_MAX } from "./layout.ts";

async function choose(xml: string, id?: string, prefersGenerated = false): Promise<Layout> {
  const definitions: Definitions = (await new BpmnModdle().fromXML(xml)).rootElement;
  return chooseLayout(definitions, processOf(definitions, id), prefersGenerated);
}

const figures = (layout: Layout) =>
  new Map(figuresOf(layout.diagram ?? {}).map((it) => [it.bpmnElement?.id, it]));

const ids = (layout: Layout) => [...figures(layout).keys()].sort();

it("lays out the requested process of a file", async () => {
  const layout = await choose(file(simple("a"), simple("b")), "b");
  expect(layout).toMatchObject({ source: "generated", decorations: [] });
  expect(ids(layout)).toEqual(["b_start", "b_start-b_work", "b_work"]);
});

it("keeps the file's layout, unless it is empty or of another process", async () => {
  const roots = [simple("a"), simple("b"), simple("c")];
  const xml = file(...roots, diagram("c"), diagram("a", "a_start", "a_work"));
  expect((await choose(xml, "a")).diagram?.id).toBe("a_own");
  expect((await choose(xml, "b")).source).toBe("generated");
  expect((await choose(xml, "c")).source).toBe("generated");
  expect((await choose(xml, "a", true)).source).toBe("generated");
});

it("names what it leaves out of a collaboration", async () => {
  const pools = '<collaboration id="all"><participant id="pool" processRef="b"/></collaboration>';
  const decorated = process(
    "b",
    '<laneSet><lane id="lane"/></laneSet><task id="work"/><dataObjectReference id="data"/>',
    '<textAnnotation id="note"/><association id="about" sourceRef="work" targetRef="note"/>',
  );
  const layout = await choose(file(pools, simple("a"), decorated), "b");
  expect(ids(layout)).toEqual(["work"]);
  const decorations = ["pools and message flows", "lanes", "annotations", "data objects"];
  expect(layout).toMatchObject({ decorations });
});

it("draws every element, and keeps the content of a sub-process inside it", async () => {
  const model = nested("p");
  const layout = await choose(file(model));
  const all = [...model.matchAll(/ id="([^"]*)"/g)].map(([, id]) => id).slice(1);
  expect(ids(layout)).toEqual(all.sort());
  const drawn = figures(layout);
  const contents = { review: ["check", "slow", "again-check", "slow-remind"], cleanup: ["purge"] };
  for (const [scope, content] of Object.entries(contents)) {
    expect(drawn.get(scope)?.isExpanded).toBe(true);
    const { x = 0, y = 0, width = 0, height = 0 } = drawn.get(scope)?.bounds ?? {};
    const points = content.flatMap((id) => drawn.get(id)?.bounds ?? drawn.get(id)?.waypoint ?? []);
    const outside = points.filter(
      (it) => it.x <= x || it.y <= y || it.x >= x + width || it.y >= y + height,
    );
    expect(outside).toEqual([]);
  }
});

it("lays out an invalid model, whose errors the deploy dialog marks", async () => {
  const layout = await choose(file(process("p", '<task id="a"/>', flows("a nowhere"))));
  expect(ids(layout)).toEqual(["a"]);
});

it("fails rather than drop an element, and then keeps the file's layout", async () => {
  await expect(choose(file(tangled("p")))).rejects.toThrow(NoLayout);
  const kept = await choose(file(tangled("p"), diagram("p", "start")), "p", true);
  expect(kept).toMatchObject({ source: "file", hasGenerationFailed: true });
  const tasks = Array.from({ length: ELEMENTS_MAX + 1 }, (_, at) => `<task id="t${at}"/>`);
  await expect(choose(file(process("p", ...tasks)))).rejects.toThrow(NoLayout);
});
