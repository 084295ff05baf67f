import { expect, it } from "vitest";
import type { Element, Model } from "../model/model.ts";
import { type Join, planRerun, type Visit } from "./plan.ts";
import { defaultStart, reachOf, startObstacle } from "./reach.ts";

/** Chains like `a b c`. An id that starts with `fork` or `join` is a parallel gateway, and `sub.x` is inside `sub`. */
function modelOf(chains: string[], more: Record<string, Partial<Element>> = {}): Model {
  const model: Model = { xml: "", elements: new Map(), flows: new Map() };
  const add = (id: string, parent: string) => {
    const kind = /^(fork|join)/.test(id) ? "parallelGateway" : "task";
    const lists = { inputs: [], outputs: [], headers: [] };
    model.elements.set(id, {
      id,
      name: id,
      kind,
      parent,
      isMultiInstance: false,
      ...lists,
      ...more[id],
    });
  };
  add("process", "");
  for (const ids of chains.map((it) => it.split(" "))) {
    for (const [at, to] of ids.entries()) {
      add(to, to.includes(".") ? (to.split(".")[0] ?? "") : "process");
      const from = ids[at - 1];
      if (from) model.flows.set(`${from}>${to}`, { id: `${from}>${to}`, from, to });
    }
  }
  return model;
}

/** The history is in the order of activation, with `*` behind an active element. */
function plan(model: Model, start: string, history: string, waiting: Join[] = []) {
  const reach = reachOf(model, start);
  const visits = history.split(" ").map(
    (it, at): Visit => ({
      elementInstanceKey: String(2n ** 53n + BigInt(at)),
      elementId: it.replace("*", ""),
      state: it.endsWith("*") ? "ACTIVE" : "COMPLETED",
      type: "TASK",
    }),
  );
  const rerun = planRerun(model, start, reach, visits, waiting);
  return typeof rerun === "string"
    ? rerun
    : { ...rerun, canceled: rerun.canceled.map((it) => it.elementId) };
}

const PARALLEL = modelOf(["start total fork a a2 join ship", "fork b join"]);
const missing = (flow: string): Join[] => [
  { elementId: "join", details: { missingSequenceFlowIds: [flow] } },
];

it("cancels the tokens behind the element, and leaves other branches alone", () => {
  expect(plan(PARALLEL, "a", "start total fork a b* a2*")).toEqual({
    repeated: ["a"],
    canceled: ["a2"],
    joins: [],
  });
  expect(plan(PARALLEL, "a", "start total fork a b a2*", missing("a2>join"))).toMatchObject({
    joins: [],
  });
});

it("removes the tokens at a join whose branches all run again", () => {
  expect(plan(PARALLEL, "total", "start total fork a b a2*", missing("a2>join"))).toEqual({
    repeated: ["total", "fork", "a", "b"],
    canceled: ["a2"],
    joins: ["join"],
  });
});

it("refuses a branch that would wait at its join for ever, or arrive there twice", () => {
  expect(plan(PARALLEL, "a", "start total fork a b a2 join ship*")).toMatch(
    "start before their fork",
  );
  expect(plan(PARALLEL, "a", "start total fork a b* a2", missing("b>join"))).toMatch(
    "start before their fork",
  );
});

it("follows a loop only forwards", () => {
  const model = modelOf(["start enter fork a a2 join check enter", "fork b join"]);
  const round = "start enter fork a b a2 join check enter";
  expect(plan(model, "a", `${round} fork a b* a2*`)).toMatchObject({
    repeated: ["a"],
    canceled: ["a2"],
  });
  expect(plan(model, "a2", `${round}*`)).toBeTypeOf("string");
});

it("refuses an instance in which several tokens have passed the element", () => {
  const model = modelOf(["start a b c"]);
  expect(plan(model, "a", "start a b* a b*")).toMatch("did not come from its last pass");
  expect(plan(model, "a", "start a a b* b*")).toMatch("did not come from its last pass");
  expect(plan(model, "a", "start a a b c* b*")).toMatch("did not come from its last pass");
});

it("follows boundary events and links", () => {
  const model = modelOf(["start a b", "late throw", "catch c"], {
    late: { attachedTo: "b" },
    throw: { link: "x", kind: "intermediateThrowEvent" },
    catch: { link: "x", kind: "intermediateCatchEvent" },
  });
  expect(plan(model, "a", "start a b* late throw catch c*")).toMatchObject({
    canceled: ["b", "c"],
  });
});

it("starts inside a sub-process only while that has its variables", () => {
  const chains = ["start sub after", "sub.a sub.b"];
  expect(plan(modelOf(chains), "sub.a", "start sub* sub.a sub.b*")).toMatchObject({
    canceled: ["sub.b"],
  });
  expect(plan(modelOf(chains), "sub.a", "start sub sub.a sub.b after*")).toMatch('has left "sub"');
  const each = modelOf(chains, { sub: { isMultiInstance: true } });
  expect(defaultStart(each, "sub.a")).toBe("sub");
  expect(startObstacle(each, each.elements.get("sub.a") as Element)).toMatch("as a whole");
});

it("refuses a token that another branch may have brought through a merge", () => {
  const model = modelOf(["start fork a merge b", "fork other merge"]);
  expect(plan(model, "a", "start fork a other* merge b*")).toMatchObject({ canceled: ["b"] });
  expect(plan(model, "a", "start fork a other merge b* merge b*")).toMatch("another branch");
  expect(plan(model, "a", "start fork other a* merge b*")).toMatch("another branch");
});

it("takes a bypass for no other branch", () => {
  const choice = { kind: "exclusiveGateway" };
  const model = modelOf(["start fork if a merge b", "if merge", "fork other"], { if: choice });
  expect(plan(model, "a", "start fork other if a merge b*")).toMatchObject({ canceled: ["b"] });
});

it("leaves alone what a boundary event of the surrounding sub-process has started", () => {
  const late = { attachedTo: "sub", isNonInterrupting: true };
  const model = modelOf(["start sub after", "sub.a sub.b", "late remind"], { late });
  expect(plan(model, "sub.a", "start sub* sub.a sub.b* late remind*")).toMatchObject({
    canceled: ["sub.b"],
  });
});
