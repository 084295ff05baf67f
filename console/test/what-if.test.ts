/** "Evaluate with other variables" starts from the variables of the evaluation. */
import { expect, it } from "vitest";
import { constant, decision, forEach, line, task } from "./models.ts";
import { api, deploy, search, setVariables, start } from "./server.ts";
import { session } from "./session.ts";

const at = session("wi-");

/** 0 if the expression, which has the label "Total", exceeds 1000. Otherwise 7. */
const fee = (id: string, expression: string) =>
  constant(id, "7").replace("<text>total</text>", `<text>${expression}</text>`);

const evaluate = (decisionDefinitionId: string, variables: object) =>
  api("/v2/decision-definitions/evaluation", { decisionDefinitionId, variables });

async function evaluateUnchanged(decisionDefinitionId: string) {
  const [found] = await search("decision-instances", { decisionDefinitionId });
  const me = await at(`/decisions/${found?.decisionEvaluationInstanceKey}`);
  await me.settled();
  await me.press("Evaluate");
  const result = await me.page.locator("[role=status] .value").innerText();
  const variables: unknown = JSON.parse(await me.page.locator("textarea").inputValue());
  return { me, result, variables };
}

it("names variables by their input expressions, also those of required decisions", async () => {
  const top =
    '<decision id="wi-top" name="Top"><variable name="top"/><informationRequirement id="needs"><requiredDecision href="#wiBase"/></informationRequirement><literalExpression><text>wiBase + 1</text></literalExpression></decision>';
  await deploy({ "a.dmn": fee("wiBase", "order.total").replace("</definitions>", `${top}$&`) });
  const expected = { order: { total: 2000 } };
  await evaluate("wi-top", expected);
  for (const [id, original] of [
    ["wiBase", "0"],
    ["wi-top", "1"],
  ] as const) {
    const { result, variables } = await evaluateUnchanged(id);
    expect([result, variables]).toEqual([original, expected]);
  }
});

it("prefers recorded values to the instance's current ones, and includes local variables", async () => {
  const steps = [
    forEach("each", "Each", "[5]", decision("fee", "Fee", "wi-fee")),
    task("wi-work", "Work"),
  ];
  await deploy({ "a.dmn": fee("wi-fee", "total"), "a.bpmn": line("wi-fee", "Fee", steps) });
  const { processInstanceKey } = await start("wi-fee", { total: 2000 });
  await setVariables(processInstanceKey, { total: 1 });
  const { result, variables } = await evaluateUnchanged("wi-fee");
  expect([result, variables]).toMatchObject(["0", { total: 2000, item: 5 }]);
});

it("says which inputs it cannot rebuild", async () => {
  await deploy({ "a.dmn": fee("wi-sum", "net + tax") });
  await evaluate("wi-sum", { net: 1000, tax: 190 });
  const { me, variables } = await evaluateUnchanged("wi-sum");
  expect(variables).toEqual({});
  await me.sees("were not recorded: net + tax = 1190");
  await me.sees("The result differs although you changed nothing.");
});
