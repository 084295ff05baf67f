import { after, afterEach, test } from "node:test";
import { createCamundaClient } from "@camunda8/orchestration-cluster-api";
import { Skep } from "skep-bpmn";

const skep = await Skep.start();
afterEach((t) => skep.reset(t));
after(() => skep.stop());

test("reminds after two days", async () => {
  await skep.mockJob("remind").thenComplete({ sent: true });
  const client = createCamundaClient({ config: skep.clientConfig });
  await client.deployResourcesFromFiles(["reminder.bpmn"]);
  const instance = await client.createProcessInstance({ processDefinitionId: "reminder" });
  await skep.assertThat(instance).hasActiveElements("wait");

  await skep.advanceClock(2 * 24 * 60 * 60 * 1000);

  await skep.assertThat(instance).isCompleted().hasVariables({ sent: true });
});
