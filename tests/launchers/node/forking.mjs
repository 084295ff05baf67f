// Like Vitest's default pool: a forked worker runs the tests, and outlives a killed runner.
import { fork } from "node:child_process";
import { fileURLToPath } from "node:url";
import { Skep } from "skep-bpmn";

if (process.connected) {
  await Skep.start();
  console.log("worker started");
  setInterval(() => {}, 60_000);
} else {
  fork(fileURLToPath(import.meta.url));
}
