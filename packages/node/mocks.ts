/** Mocks of job workers and called processes. Each is a `skep test mock` process. */
import type { ChildProcessWithoutNullStreams } from "node:child_process";
import type { Socket } from "node:net";
import { clearTimeout, setTimeout } from "node:timers";
import { type Commands, encode, TIMEOUT_MS, type Variables } from "./commands.js";

/** Each method starts the mock and resolves when it is ready. It runs until the reset. */
export interface MockBuilder {
  /** Completes each job or call with these variables. */
  thenComplete(variables?: Variables): Promise<void>;
  /** Fails each attempt, which ends in an incident with this message. */
  thenFail(message?: string): Promise<void>;
  /** Throws a BPMN error. The variables are local to its catch event. */
  thenThrow(code: string, variables?: Variables): Promise<void>;
}

class Mock {
  private stderr = "";
  private readonly closed: Promise<false>;

  constructor(private readonly child: ChildProcessWithoutNullStreams) {
    const log = (text: unknown) => {
      this.stderr += text;
    };
    child.stderr.setEncoding("utf8").on("data", log);
    this.closed = new Promise((resolve) =>
      child.on("error", log).on("close", () => resolve(false)),
    );
  }

  /** The exit status or the signal, once it has ended. */
  get status(): number | string | null {
    return this.child.exitCode ?? this.child.signalCode;
  }

  async becomesReady(): Promise<boolean> {
    const line = new Promise<true>((resolve) => this.child.stdout.on("data", () => resolve(true)));
    const timeout = setTimeout(() => this.child.kill("SIGKILL"), TIMEOUT_MS);
    const isReady = await Promise.race([line, this.closed]);
    clearTimeout(timeout);
    // Node may exit while a mock runs. That ends the server, and so the mock.
    for (const handle of this.handles) handle.unref();
    return isReady;
  }

  /** Resolves to its stderr. */
  async end(): Promise<string> {
    for (const handle of this.handles) handle.ref();
    this.child.kill("SIGKILL");
    await this.closed;
    return this.stderr.trimEnd();
  }

  private get handles() {
    return [this.child, this.child.stdout as Socket, this.child.stderr as Socket];
  }
}

/** The running mocks of one server. */
export class Mocks {
  private readonly running = new Map<string, Mock>();
  /** Starts run in order, so that one which a test did not await cannot outlive the reset. */
  private starts: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly commands: Commands,
    private readonly awaitIdle: () => Promise<void>,
  ) {}

  builder(kind: "job" | "process", target: string, options: readonly string[] = []): MockBuilder {
    const start = async (outcome: string[], variables: Variables) => {
      const args = ["mock", kind, ...options, ...outcome, "--variables=-", "--", target];
      const stdin = encode(variables);
      const started = this.starts.then(() => this.start(`${kind} '${target}'`, args, stdin));
      this.starts = started.catch(() => {});
      await started;
    };
    return {
      thenComplete: (variables = {}) => start([], variables),
      thenFail: (message = "failed by a mock") => start([`--fail=${message}`], {}),
      thenThrow: (code, variables = {}) => start([`--throw=${code}`], variables),
    };
  }

  /** Rejects for a mock that has died, once. */
  async check(): Promise<void> {
    for (const [name, { status }] of this.running) {
      if (status !== null) {
        throw new Error(
          `The mock of ${name} exited with status ${status}:\n${await this.end(name)}`,
        );
      }
    }
  }

  async endAll(): Promise<void> {
    await this.starts;
    await Promise.all([...this.running.keys()].map((name) => this.end(name)));
  }

  private async start(name: string, args: readonly string[], variables: string): Promise<void> {
    if (this.running.has(name)) {
      // A job that the earlier mock has activated would stay locked after its end.
      await this.awaitIdle();
      await this.check();
      await this.end(name);
    }
    const mock = new Mock(this.commands.start(args, variables));
    if (!(await mock.becomesReady())) {
      throw new Error(`The mock of ${name} did not start:\n${await mock.end()}`);
    }
    this.running.set(name, mock);
  }

  private async end(name: string): Promise<string | undefined> {
    const mock = this.running.get(name);
    this.running.delete(name);
    return mock?.end();
  }
}
