// For node:test, Jest and Vitest. Each test has an instance whose incident has the test's name.
const { openAsBlob } = require("node:fs");
const { Skep } = require("skep-bpmn");

const runner = globalThis.beforeAll ? globalThis : require("node:test");
const { test, afterEach, beforeAll = runner.before, afterAll = runner.after } = runner;

let skep;
beforeAll(async () => {
  skep = await Skep.start();
});
afterEach(process.env.HOOK === "context" ? (t) => skep.reset(t) : () => skep.reset());
afterAll(() => skep.stop());

async function block(name) {
  await skep.mockJob("remind").thenFail(`<${name}>`);
  const resources = new FormData();
  resources.append("resources", await openAsBlob("reminder.bpmn"), "reminder.bpmn");
  await fetch(`${skep.restUrl}/v2/deployments`, { method: "POST", body: resources });
  await fetch(`${skep.restUrl}/v2/process-instances`, {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify({ processDefinitionId: "reminder" }),
  });
  await skep.advanceClock(2 * 24 * 60 * 60 * 1000);
}

test("plain", async () => {
  await block("plain");
  throw new Error("fails");
});

test("passing", () => block("passing"));

test("kit", async () => {
  await block("kit");
  await skep.assertThat("reminder", { timeout: 0 }).isCompleted();
});
