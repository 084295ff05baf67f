import { expect, it } from "vitest";
import { errorCatchers, labelsOf } from "./elements.ts";
import type { Element, Model } from "./model.ts";

const modelOf = (elements: Partial<Element>[], flows: [string, string][] = []): Model =>
  ({
    elements: new Map(
      [{ id: "p", parent: "" }, ...elements].map((it) => [
        it.id,
        { name: it.id, kind: "task", parent: "p", ...it },
      ]),
    ),
    flows: new Map(flows.map(([from, to]) => [from + to, { from, to }])),
  }) as Model;

it("tells elements with the same name apart, with no more detail than needed", () => {
  const end = { name: "end", kind: "endEvent" };
  const elements = [
    { id: "Sub" },
    { id: "Pay" },
    { id: "a", ...end, parent: "Sub" },
    ...["b", "c", "d"].map((id) => ({ id, ...end })),
  ];
  const model = modelOf(
    [...elements, { id: "foreign", parent: "q" }],
    [
      ["Sub", "b"],
      ["Pay", "c"],
      ["Pay", "d"],
    ],
  );
  expect([...labelsOf(model, "p").values()]).toEqual([
    "Sub (task)",
    "Pay (task)",
    "end (end event) in Sub",
    "end (end event) after Sub",
    "end (end event) after Pay [c]",
    "end (end event) after Pay [d]",
  ]);
});

it("lists the innermost catch event of each error code around an element", () => {
  const event = { kind: "boundaryEvent", isErrorEvent: true };
  const model = modelOf([
    { id: "sub" },
    { id: "pay", parent: "sub" },
    { id: "outer", ...event, attachedTo: "sub", error: "A" },
    { id: "inner", ...event, parent: "sub", attachedTo: "pay", error: "A" },
    { id: "elsewhere", ...event, attachedTo: "other", error: "B" },
    { id: "handler" },
    { id: "any", ...event, kind: "startEvent", parent: "handler" },
    { id: "undo", parent: "handler" },
  ]);
  expect(errorCatchers(model, "pay").map((it) => it.id)).toEqual(["inner", "any"]);
  expect(errorCatchers(model, "undo")).toEqual([]);
});
