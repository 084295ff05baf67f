import { test } from "node:test";
import { Skep } from "skep-bpmn";

test("hangs", async () => {
  await Skep.start();
  console.log(`runner=${process.pid}`);
  await process.stdin.toArray();
});
