// Half of 200 tests. Each leaves behind what would fail another.
import assert from "node:assert/strict";
import { after, afterEach, test } from "node:test";
import { createCamundaClient } from "@camunda8/orchestration-cluster-api";
import { Skep } from "skep-bpmn";

const PAST = new Date("2020-01-01");
const HOUR = 60 * 60 * 1000;
const TWO_DAYS = 48 * HOUR;

const skep = await Skep.start({
  flags: ["--auth=basic", "--multi-tenancy=true"],
  env: { SKEP_ADMIN_PASSWORD: "only for tests" },
});
const client = createCamundaClient({ config: skep.clientConfig });
const once = { consistency: { waitUpToMs: 0 } };
afterEach((t) => skep.reset(t));
after(() => skep.stop());

async function start(processDefinitionId = "reminder", tenantId = "<default>") {
  await client.deployResourcesFromFiles([`../${processDefinitionId}.bpmn`], { tenantId });
  return client.createProcessInstance({ processDefinitionId, tenantId });
}

const scenarios = [
  async function mockedJob(number) {
    await skep.mockJob("remind").thenComplete({ number });
    const instance = await start();
    await skep.advanceClock(TWO_DAYS);
    await skep.assertThat(instance).hasVariables({ number });
  },
  async function failingJobInATenant() {
    await client.createTenant({ tenantId: "red", name: "Red" });
    await client.assignUserToTenant({ tenantId: "red", username: "admin" });
    await skep.mockJob("remind").thenFail();
    const instance = await start("reminder", "red");
    await skep.advanceClock(TWO_DAYS);
    await skep.assertThat(instance).hasIncident();
  },
  async function pinnedClockAndNoMock() {
    await skep.pinClock(PAST);
    await start();
    await skep.advanceClock(TWO_DAYS, { jump: true });
    assert.equal((await skep.now()) - PAST, TWO_DAYS);
    const request = { type: "remind", timeout: 60_000, maxJobsToActivate: 10 };
    assert.equal((await client.activateJobs(request)).jobs.length, 1);
  },
  async function mockedProcess() {
    await skep.mockProcess("payout").thenThrow("DECLINED");
    const instance = await start("refund");
    const { items } = await client.searchUserTasks({}, once);
    assert.equal(items.length, 1);
    await client.completeUserTask({ userTaskKey: items[0].userTaskKey });
    await skep.assertThat(instance).hasCompletedElements("declined");
  },
];

for (let number = 0; number < 100; number++) {
  const scenario = scenarios[number % scenarios.length];
  test(`${scenario.name} ${number}`, async () => {
    assert.deepEqual((await client.searchProcessDefinitions({}, once)).items, []);
    assert.ok(Math.abs((await skep.now()) - Date.now()) < HOUR);
    await scenario(number);
  });
}
