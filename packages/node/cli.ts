#!/usr/bin/env node
/**
 * The `skep` command. It forwards signals and the exit status instead of calling `process.execve`,
 * because it has to stay and watch npx.
 */
import { spawn } from "node:child_process";
import { constants } from "node:os";
import { isatty } from "node:tty";
import { binary } from "./binary.js";

/** Node has no event for the end of its parent. */
const PARENT_POLL_MS = 200;

/** npx forwards SIGTERM only to its `sh -c`, and dash exits without passing it on. */
function onNpxExit(action: () => void): NodeJS.Timeout | undefined {
  if (process.env.npm_lifecycle_event !== "npx") return;
  const parent = process.ppid;
  return setInterval(() => process.ppid !== parent && action(), PARENT_POLL_MS);
}

function fail(message: string): void {
  console.error(`skep: ${message}`);
  process.exit(1);
}

try {
  const child = spawn(binary(), process.argv.slice(2), { stdio: "inherit" });
  const watchdog = onNpxExit(() => forward("SIGTERM"));
  const forward = (signal: NodeJS.Signals) => {
    clearInterval(watchdog);
    // A terminal sends Ctrl-C to the child too, and a second signal aborts a graceful shutdown.
    if (signal !== "SIGINT" || ![0, 1, 2].some(isatty)) child.kill(signal);
  };
  for (const signal of ["SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM"]) process.on(signal, forward);
  child.on("error", ({ message }) => fail(`${message}. On Linux, Skep needs glibc, not musl.`));
  child.on("exit", (code, signal) => process.exit(signal ? 128 + constants.signals[signal] : code));
} catch (error) {
  fail((error as Error).message);
}
