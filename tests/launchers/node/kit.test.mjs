import assert from "node:assert/strict";
import { afterEach, beforeEach, test } from "node:test";
import { createCamundaClient } from "@camunda8/orchestration-cluster-api";
import { Skep } from "skep-bpmn";

const TWO_DAYS = 2 * 24 * 60 * 60 * 1000;
const atOnce = { timeout: 0 };
const once = { consistency: { waitUpToMs: 0 } };

const skep = await Skep.start();
const client = createCamundaClient({ config: skep.clientConfig });
const start = () => client.createProcessInstance({ processDefinitionId: "reminder" });
beforeEach(() => client.deployResourcesFromFiles(["reminder.bpmn"]));
afterEach(skep.reset);

test("finds the instance", async () => {
  const result = await start();
  const key = result.processInstanceKey;
  for (const instance of [result, key, Number(key), BigInt(key), "reminder"]) {
    await skep.assertThat(instance).hasActiveElements("wait");
  }
  const missing = skep.assertThat("--help", atOnce).isCompleted();
  await assert.rejects(missing, /'--help' has no process instance/);
});

test("each assertion can fail, and prints the instance", async () => {
  const that = skep.assertThat(await start(), atOnce);
  for (const [assertion, message] of [
    [() => that.isCompleted().hasActiveElements("wait"), "should be completed"],
    [() => that.hasActiveElements("wait", "-x"), "active element '-x'"],
    [() => that.hasCompletedElements("start", "wait"), "completed element 'wait'"],
    [() => that.hasVariables({ größe: 1 }), "größe = 1"],
    [() => that.hasNoIncident().hasIncident(), "should have an incident"],
    [() => that.hasOpenUserTask("@file"), "open user task '@file'"],
  ]) {
    const pattern = new RegExp(`^process instance .*${message}.*timer, due`, "s");
    await assert.rejects(assertion, { name: "AssertionError", message: pattern });
  }
});

test("wrong arguments are rejected", async () => {
  for (const call of [
    () => skep.assertThat(null),
    () => skep.assertThat(2 ** 53),
    () => skep.assertThat(start),
    () => skep.assertThat("reminder", { timeout: "5s" }),
    () => skep.assertThat("reminder").hasActiveElements(),
    () => skep.assertThat("reminder").hasActiveElements(["wait"]),
    () => skep.assertThat("reminder").hasVariables({ a: 1, sent: undefined }),
    () => skep.assertThat("reminder").hasVariables({ a: [Number.NaN] }),
    () => skep.mockJob("remind").thenComplete(new Map([["a", 1]])),
  ]) {
    await assert.rejects(async () => call(), TypeError);
  }
  await assert.rejects(skep.assertThat("reminder").hasVariables({}), /object with a member/);
  await assert.rejects(skep.mockJob("").thenComplete(), /job '' did not start.*blank/s);
});

test("a reset takes any argument, and declares none", async () => {
  assert.equal(skep.reset.length, 0);
  for (const argument of [null, 1, "text", () => {}, { task: 1 }]) await skep.reset(argument);
});

test("a mock replaces the earlier one, and text stays text", async () => {
  await skep.mockJob("remind").thenFail("--größe @file");
  const first = await start();
  await skep.advanceClock(TWO_DAYS, { jump: true });
  const variables = { "-a": "@file 🐝", large: "ü".repeat(200_000) };
  await skep.mockJob("remind").thenComplete(variables);
  const second = await start();
  await skep.advanceClock(TWO_DAYS);
  await assert.rejects(
    skep.assertThat(first, atOnce).hasNoIncident(),
    /no incident.*--größe @file/s,
  );
  await skep.assertThat(second).hasVariables(variables);
});

test("a reset ends a mock that was not awaited", async () => {
  const started = skep.mockJob("remind").thenComplete();
  await skep.reset();
  await started;
  assert.equal(skep.mocks.running.size, 0);
});

test("a dead mock fails the reset after the purge", async () => {
  // Larger than a request may be.
  await skep.mockJob("remind").thenComplete({ large: "x".repeat(5_000_000) });
  const [mock] = skep.mocks.running.values();
  mock.child.ref();
  await start();
  // Unlike advanceClock, this does not check the mocks.
  await skep.pinClock(new Date(Date.now() + 2 * TWO_DAYS));
  await mock.closed;
  await assert.rejects(skep.reset(), /job 'remind' exited with status \d+:\nerror: /);
  assert.deepEqual((await client.searchProcessDefinitions({}, once)).items, []);
});

for (const jump of [false, true]) {
  test(`only a jump does not wait for a held job: ${jump}`, async (t) => {
    const { mock } = t.mock.method(console, "error", () => {});
    await start();
    await skep.advanceClock(TWO_DAYS);
    await client.activateJobs({ type: "remind", timeout: 60_000, maxJobsToActivate: 1 });
    await skep.advanceClock(60 * 60 * 1000, { jump });
    assert.equal(
      mock.calls.some((it) => it.arguments[0].startsWith("skep: warning: job")),
      !jump,
    );
  });
}

// It stops neither the server nor the mock: Node has to exit anyway.
test("mocks a process in a tenant", async () => {
  const skep = await Skep.start({
    flags: ["--auth=basic", "--multi-tenancy=true"],
    env: { SKEP_ADMIN_PASSWORD: "-only for tests" },
  });
  const client = createCamundaClient({ config: skep.clientConfig });
  await client.createTenant({ tenantId: "red", name: "Red" });
  await client.assignUserToTenant({ tenantId: "red", username: "admin" });
  await skep.mockProcess("payout", { versionTag: "-v1", tenant: "red" }).thenFail();
  const [stub] = (await client.searchProcessDefinitions({}, once)).items;
  assert.deepEqual([stub.versionTag, stub.tenantId], ["-v1", "red"]);
  await client.createProcessInstance({ processDefinitionId: "payout", tenantId: "red" });
  await skep.assertThat("payout").hasIncident();
  assert.match(await skep.report(), /failed by a mock/);
});
