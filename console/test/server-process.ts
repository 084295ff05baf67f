/** A `skep serve` child process on loopback, with a temporary data folder. */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { reservePorts } from "./ports.ts";
import { until } from "./until.ts";

export const ROOT = fileURLToPath(new URL("../..", import.meta.url));

/** By default the binary that `cargo xtask console --test` has just built. */
const BINARY =
  process.env.SKEP_BINARY ?? resolve(ROOT, process.env.CARGO_TARGET_DIR ?? "target", "debug/skep");

interface Options {
  binary?: string | undefined;
  env?: Record<string, string>;
  /** The REST port; by default a reserved one. */
  port?: number;
}

export class ServerProcess {
  readonly url: string;
  private readonly data = mkdtempSync(join(tmpdir(), "skep-console-"));
  private readonly child: ChildProcess;
  private readonly closed: Promise<unknown>;
  private hasExited = false;
  private log = "";

  private constructor(flags: readonly string[], port: number, options: Options) {
    this.url = `http://127.0.0.1:${port}`;
    const ports = ["--rest-port", String(port), "--grpc-port", "0", "--management-port", "0"];
    // The other SKEP_ variables of the test run are not settings of this server.
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith("SKEP_"));
    const command = ["serve", "--data-dir", this.data, "--bind", "127.0.0.1", ...ports, ...flags];
    this.child = spawn(options.binary ?? BINARY, command, {
      env: { ...Object.fromEntries(inherited), ...options.env },
    });
    for (const output of [this.child.stdout, this.child.stderr]) {
      output?.on("data", (text) => (this.log += text));
    }
    this.child.on("error", (error) => {
      this.log += `${error.message}: run \`cargo build\`, or set SKEP_BINARY`;
    });
    this.closed = new Promise((resolve) => this.child.on("close", resolve)).then(() => {
      this.hasExited = true;
    });
  }

  /** Starts a server without waiting for it: a broker of a cluster is not ready without its peers. */
  static async spawn(flags: readonly string[], options: Options = {}): Promise<ServerProcess> {
    return new ServerProcess(flags, options.port ?? Number((await reservePorts(1))[0]), options);
  }

  static async start(flags: readonly string[], options: Options = {}): Promise<ServerProcess> {
    const server = await ServerProcess.spawn(flags, options);
    await server.ready();
    return server;
  }

  /** Waits until the server is healthy and `isReady` holds. Otherwise stops it, and throws its log. */
  async ready(isReady: () => Promise<unknown> = async () => true): Promise<void> {
    const isHealthy = async () => (await fetch(`${this.url}/v2/status`)).ok;
    try {
      await until("the server is ready", async () => {
        return this.hasExited || ((await isHealthy()) && isReady());
      });
      if (this.hasExited) throw new Error("the server exited");
    } catch (cause) {
      await this.kill();
      throw new Error(`${this.child.spawnfile} did not start:\n${this.log}`, { cause });
    }
  }

  /** Sends SIGKILL and deletes the data. Can be repeated. */
  async kill(): Promise<void> {
    if (this.child.pid !== undefined) this.child.kill("SIGKILL");
    await this.closed;
    rmSync(this.data, { recursive: true, force: true });
  }
}
