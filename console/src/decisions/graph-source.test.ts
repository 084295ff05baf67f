import { expect, it } from "vitest";
import { constant, twoDecisions } from "../../test/models.ts";
import { asDmn13, hasGraph, needsLayout } from "./graph-source.ts";

it("generates a graph only for a file with requirements and no layout", () => {
  const drawn = twoDecisions("a");
  const files = [drawn, drawn.replace(/<dmndi:DMNDI>.*DMNDI>/s, ""), constant("a", "1")];
  expect(files.map(needsLayout)).toEqual([false, true, false]);
  expect(files.map(hasGraph)).toEqual([true, true, false]);
});

it.each([
  ["http://www.omg.org/spec/DMN/20151101/dmn.xsd", "MODEL"],
  ["http://www.omg.org/spec/DMN/20180521/MODEL/", "MODEL"],
  ["https://www.omg.org/spec/DMN/20230324/MODEL/", "MODEL"],
  ["https://www.omg.org/spec/DMN/20230324/DMNDI/", "DMNDI"],
])("reads %s as DMN 1.3", (namespace, part) => {
  expect(asDmn13(namespace)).toBe(`https://www.omg.org/spec/DMN/20191111/${part}/`);
});

it("keeps the namespaces that all versions share", () => {
  expect(asDmn13(twoDecisions("a"))).toBe(twoDecisions("a"));
});
