#!/usr/bin/env node
/** The `skep` command. Node 20 has no exec, so it forwards signals and the exit status. */
import { spawn } from "node:child_process";
import { constants } from "node:os";
import { isatty } from "node:tty";
import { binary } from "./binary.js";

function fail(message: string): void {
  console.error(`skep: ${message}`);
  process.exit(1);
}

try {
  const child = spawn(binary(), process.argv.slice(2), { stdio: "inherit" });
  for (const signal of ["SIGHUP", "SIGQUIT", "SIGTERM"] as const) {
    process.on(signal, () => child.kill(signal));
  }
  process.on("SIGINT", () => {
    // A terminal sends Ctrl-C to the child too, and a second signal aborts a graceful shutdown.
    if (![0, 1, 2].some(isatty)) child.kill("SIGINT");
  });
  child.on("error", ({ message }) => fail(`${message}. On Linux, Skep needs glibc, not musl.`));
  child.on("exit", (code, signal) => process.exit(signal ? 128 + constants.signals[signal] : code));
} catch (error) {
  fail((error as Error).message);
}
