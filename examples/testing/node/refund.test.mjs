// A user task, and a called process that is mocked.
import assert from "node:assert/strict";
import { after, afterEach, test } from "node:test";
import { createCamundaClient } from "@camunda8/orchestration-cluster-api";
import { Skep } from "skep-bpmn";

const skep = await Skep.start();
const client = createCamundaClient({ config: skep.clientConfig });
afterEach((t) => skep.reset(t));
after(() => skep.stop());

async function approveRefund() {
  await client.deployResourcesFromFiles(["../refund.bpmn"]);
  const instance = await client.createProcessInstance({ processDefinitionId: "refund" });
  const task = await skep.assertThat(instance).hasOpenUserTask("approve");
  assert.deepEqual(task.candidateGroups, ["support"]);
  await client.completeUserTask({ userTaskKey: task.userTaskKey });
  return instance;
}

test("pays out", async () => {
  await skep.mockProcess("payout").thenComplete({ receipt: "R-1" });
  const instance = await approveRefund();
  await skep.assertThat(instance).hasCompletedElements("refunded").hasVariables({ receipt: "R-1" });
});

test("handles a declined payout", async () => {
  await skep.mockProcess("payout").thenThrow("DECLINED");
  const instance = await approveRefund();
  await skep.assertThat(instance).hasCompletedElements("declined").hasNoIncident();
});
