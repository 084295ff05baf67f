/** Runs supervise.sh and collects the server's log. */
import { spawn } from "node:child_process";
import type { Socket } from "node:net";
import { createInterface } from "node:readline";
import { clearInterval, setInterval } from "node:timers";
import { binary, SUPERVISOR } from "./binary.js";

/** A listener for `disconnect` would keep the process alive. */
const RUNNER_POLL_MS = 200;

export class Supervisor {
  /** The log entry with the addresses, or nothing if the server ends before it. */
  readonly ready: Promise<string | undefined>;
  hasEnded = false;
  private log = "";
  private readonly child;
  private readonly ended: Promise<void>;

  constructor(flags: readonly string[], env: Record<string, string>) {
    this.child = spawn("/bin/sh", [SUPERVISOR, binary(), ...flags], {
      env: { PATH: process.env.PATH, TMPDIR: process.env.TMPDIR, ...env },
      stdio: ["pipe", "pipe", "pipe"],
      // Ctrl-C in a debugger must not reach the server.
      detached: true,
    });
    // Only the shell's own errors, such as a script that it cannot open.
    this.child.stderr.on("data", (chunk) => {
      this.log += chunk;
    });
    this.ended = new Promise((resolve) => this.child.on("close", () => resolve()));
    this.ready = new Promise((resolve, reject) => {
      createInterface(this.child.stdout).on("line", (line) => {
        this.log += `${line}\n`;
        if (line.includes('"management":"')) resolve(line);
      });
      this.child.on("error", reject).on("close", () => {
        this.hasEnded = true;
        resolve(undefined);
      });
    });
    if (process.connected) this.stopWithRunner();
  }

  /** A forked worker, such as Vitest's, can outlive a runner that was killed. */
  private stopWithRunner(): void {
    const poll = setInterval(() => process.connected || this.stop(), RUNNER_POLL_MS).unref();
    void this.ended.then(() => clearInterval(poll));
  }

  /** Lets Node exit while the server runs, which ends the server too. */
  unref(): void {
    this.child.unref();
    for (const pipe of [this.child.stdout, this.child.stderr]) (pipe as Socket).unref();
  }

  stop(): Promise<void> {
    if (!this.hasEnded) {
      this.child.ref();
      for (const pipe of [this.child.stdout, this.child.stderr]) (pipe as Socket).ref();
      this.child.stdin.destroy();
    }
    return this.ended;
  }

  /** Stops the server, and returns an error with its log. */
  async failure(reason: string): Promise<Error> {
    await this.stop();
    return new Error(`Skep ${reason}. Its log:\n${this.log}`);
  }
}
