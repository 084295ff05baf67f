import { test } from "node:test";
import { Skep } from "skep-bpmn";

test("hangs", async () => {
  const skep = await Skep.start();
  await skep.mockJob("remind").thenComplete();
  console.log(`runner=${process.pid}`);
  await process.stdin.toArray();
});
