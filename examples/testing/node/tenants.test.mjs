// A server with tenants and permissions.
import assert from "node:assert/strict";
import { after, afterEach, beforeEach, test } from "node:test";
import { createCamundaClient } from "@camunda8/orchestration-cluster-api";
import { Skep } from "skep-bpmn";

const skep = await Skep.start({
  flags: ["--auth=basic", "--multi-tenancy=true"],
  env: { SKEP_ADMIN_PASSWORD: "only for tests" },
});
const admin = createCamundaClient({ config: skep.clientConfig });
const reminder = { processDefinitionId: "reminder", tenantId: "red" };

beforeEach(async () => {
  await admin.createTenant({ tenantId: "red", name: "Red" });
  await admin.assignUserToTenant({ tenantId: "red", username: "admin" });
  await admin.deployResourcesFromFiles(["reminder.bpmn"], { tenantId: "red" });
});
afterEach((t) => skep.reset(t));
after(() => skep.stop());

test("reminds in a tenant", async () => {
  await skep.mockJob("remind").thenComplete();
  const instance = await admin.createProcessInstance(reminder);
  await skep.advanceClock(2 * 24 * 60 * 60 * 1000);
  await skep.assertThat(instance).isCompleted();
});

test("a member needs a permission", async () => {
  await admin.createUser({ username: "ann", password: "password of ann" });
  await admin.assignUserToTenant({ tenantId: "red", username: "ann" });
  const config = {
    ...skep.clientConfig,
    CAMUNDA_BASIC_AUTH_USERNAME: "ann",
    CAMUNDA_BASIC_AUTH_PASSWORD: "password of ann",
  };
  const ann = createCamundaClient({ config });
  await assert.rejects(ann.createProcessInstance(reminder), { status: 403 });
});
