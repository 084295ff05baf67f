import { expect, it } from "vitest";
import type { InstancePage } from "../api/types.ts";
import type { Model } from "../model/model.ts";
import { leavesNoToken, tokensOf } from "./tokens.ts";

const pageOf = (items: object[], more: object = {}): InstancePage =>
  ({
    instance: { processDefinitionId: "process" },
    elementInstances: { items: items.map((it) => ({ endDate: null, ...it })) },
    waitStates: { items: [] },
    ...more,
  }) as unknown as InstancePage;

const parents = { sub: "process", inner: "sub", other: "process", join: "process" };
const model = {
  elements: new Map(Object.entries(parents).map(([id, parent]) => [id, { parent }])),
} as Model;

it("knows when a modification removes the last token", () => {
  const active = ["sub", "inner", "other"].map((elementId) => ({ elementId }));
  expect(leavesNoToken(pageOf(active), model, ["inner"])).toBe(false);
  expect(leavesNoToken(pageOf(active), model, ["inner", "other"])).toBe(true);
  expect(leavesNoToken(pageOf(active), model, ["sub", "other"])).toBe(true);
  const waitStates = {
    items: [{ elementId: "join", details: { missingSequenceFlowIds: ["flow"] } }],
  };
  expect(leavesNoToken(pageOf(active, { waitStates }), model, ["sub", "other"])).toBe(false);
});

it("takes the tokens of a partly loaded instance from statistics, without the multi-instance body", () => {
  const body = { elementId: "sub", type: "MULTI_INSTANCE_BODY", hasIncident: true };
  const elementCounts = [{ elementId: "sub", active: 6_999, incidents: 2 }];
  expect([...tokensOf(pageOf([body], { elementCounts }))]).toEqual([
    ["sub", { active: 6_999, incidents: 2 }],
  ]);
  expect([...tokensOf(pageOf([{ ...body, hasIncident: false }], { elementCounts: [] }))]).toEqual([
    ["sub", { active: 1, incidents: 0 }],
  ]);
});
