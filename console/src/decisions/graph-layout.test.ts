// @ts-expect-error the package has no types
import { DmnModdle } from "dmn-moddle";
import { expect, it } from "vitest";
import { addGraphLayout } from "./graph-layout.ts";

const XML = `<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/">
  <decision id="price">
    <informationRequirement><requiredDecision href="#base"/></informationRequirement>
    <informationRequirement><requiredInput href="#order"/></informationRequirement>
    <informationRequirement><requiredDecision href="imported#tax"/></informationRequirement>
  </decision>
  <decision id="base"><informationRequirement><requiredInput href="#order"/></informationRequirement></decision>
  <inputData id="order"/>
  <decisionService id="service"/>
</definitions>`;

interface Figure {
  dmnElementRef: { id: string };
  bounds?: { x: number };
}

it("puts each element to the right of those that it requires, and returns what it cannot draw", async () => {
  const { rootElement } = await DmnModdle().fromXML(XML, "dmn:Definitions");
  expect(addGraphLayout(rootElement)).toMatchObject([{ id: "service" }]);
  const figures: Figure[] = rootElement.dmnDI.diagrams[0].diagramElements;
  const shapes = figures.filter((it) => it.bounds);
  shapes.sort((a, b) => (a.bounds?.x ?? 0) - (b.bounds?.x ?? 0));
  expect(shapes.map((it) => it.dmnElementRef.id)).toEqual(["order", "base", "price"]);
  expect(figures.length - shapes.length).toBe(3);
});
