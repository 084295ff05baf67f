import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { createCamundaClient } from "@camunda8/orchestration-cluster-api";
import { Skep } from "skep-bpmn";

// No test stops its server: Node has to exit anyway.

test("pins, advances and resets the clock", async () => {
  const skep = await Skep.start();
  await skep.pinClock(new Date("2020-06-01T00:00:00Z"));
  await skep.advanceClock(1000);
  assert.deepEqual(await skep.now(), new Date("2020-06-01T00:00:01Z"));
  await skep.reset();
  assert.notEqual((await skep.now()).getFullYear(), 2020);
});

test("a reset purges", async () => {
  const skep = await Skep.start();
  const client = createCamundaClient({ config: skep.clientConfig });
  await client.deployResourcesFromFiles(["../reminder.bpmn"]);
  await skep.reset();
  const creation = client.createProcessInstance({ processDefinitionId: "reminder" });
  await assert.rejects(creation, { status: 404 });
});

test("a failed start has the log", async () => {
  await assert.rejects(Skep.start({ flags: ["--no-such-flag"] }), /exited during.*--no-such-flag/s);
});

test("wrong options are rejected", async () => {
  for (const options of [["--mcp"], { flag: ["--mcp"] }, { flags: "--mcp" }]) {
    await assert.rejects(Skep.start(options), /Skep.start takes/);
  }
});

test("a failed reset rejects", async () => {
  const skep = await Skep.start({ env: { SKEP_ALLOW_PURGE: "false" } });
  await assert.rejects(skep.reset(), /rejected POST .*purge/);
});

test("a crash has the log", async () => {
  const skep = await Skep.start();
  const group = String(skep.supervisor.child.pid);
  process.kill(Number(execFileSync("pgrep", ["-g", group, "-x", "skep"])), "SIGKILL");
  await assert.rejects(skep.reset(), /status 137/);
});
