import { expect, it } from "vitest";
import type { Incident } from "../api/types.ts";
import { outcomesOf } from "./outcome.ts";

const incident = (incidentKey: string, elementInstanceKey: string, processDefinitionKey = "1") =>
  ({ incidentKey, elementInstanceKey, processDefinitionKey, elementId: "start" }) as Incident;

function kinds(retried: Incident[], errors: Record<string, Error | null>, active: Incident[]) {
  const known = new Set([...retried.map((it) => it.incidentKey), "old"]);
  const attempts = { known, errors: new Map(Object.entries(errors)) };
  return outcomesOf(retried, attempts, { active, jobs: new Map(), suspended: new Set() }).map(
    (it) => it.kind,
  );
}

it("trusts the state, not the response", () => {
  const one = incident("a", "7");
  expect(kinds([one], { a: null }, [one])).toEqual(["stillActive"]);
  expect(kinds([one], { a: new Error("timeout") }, [])).toEqual(["gone"]);
  expect(kinds([one], {}, [one])).toEqual(["skipped"]);
});

it("does not blame the retry for an older incident", () => {
  expect(kinds([incident("a", "7")], { a: null }, [incident("old", "7")])).toEqual(["resolved"]);
});

it("tells the start events of different definitions apart", () => {
  const retried = [incident("a", "-1", "1"), incident("b", "-1", "2")];
  expect(kinds(retried, { a: null, b: null }, [incident("c", "-1", "2")])).toEqual([
    "resolved",
    "failedAgain",
  ]);
});
