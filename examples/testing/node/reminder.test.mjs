import assert from "node:assert/strict";
import { after, afterEach, test } from "node:test";
import { createCamundaClient } from "@camunda8/orchestration-cluster-api";
import { Skep } from "skep-bpmn";

const skep = await Skep.start();
afterEach(() => skep.reset());
after(() => skep.stop());

test("reminds after two days", async () => {
  const client = createCamundaClient({ config: skep.clientConfig });
  await client.deployResourcesFromFiles(["../reminder.bpmn"]);
  await client.createProcessInstance({ processDefinitionId: "reminder" });

  await skep.advanceClock(2 * 24 * 60 * 60 * 1000);

  const request = { type: "remind", timeout: 60_000, maxJobsToActivate: 10 };
  const { jobs } = await client.activateJobs(request);
  assert.equal(jobs.length, 1);
  await client.completeJob({ jobKey: jobs[0].jobKey });
});
