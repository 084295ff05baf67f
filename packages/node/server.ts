/** An in-memory server with a virtual clock. */
import { AssertionError } from "node:assert";
import { type IncomingMessage, request } from "node:http";
import { resolve as absolute } from "node:path";
import { text } from "node:stream/consumers";
import { type Instance, type InstanceAssert, instanceAssert } from "./assertions.js";
import { Commands, TIMEOUT_MS, UNMET } from "./commands.js";
import { type FailedTest, failedTest } from "./failure.js";
import { type MockBuilder, Mocks } from "./mocks.js";
import { Supervisor } from "./supervisor.js";

export type { Instance, InstanceAssert, PendingAssert, UserTask } from "./assertions.js";
export type { Variables } from "./commands.js";
export type { MockBuilder } from "./mocks.js";

/** For one advance of the clock, which waits for job workers at up to 10 000 due dates. */
const ADVANCE_TIMEOUT_MS = 3_600_000;

export interface SkepOptions {
  /** More flags for `skep serve`. */
  flags?: readonly string[];
  /**
   * The server's environment. It inherits only PATH and TMPDIR. With SKEP_ADMIN_PASSWORD, the kit
   * and `clientConfig` authenticate as `admin`.
   */
  env?: Record<string, string>;
  /** The folder of the records for `skep test coverage`. The default is SKEP_COVERAGE_DIR. */
  coverage?: string;
}

/** A server on free loopback ports. It ends with `stop()` or with this process. */
export class Skep {
  /** `HOST:PORT`, plaintext. */
  readonly grpcAddress: string;
  readonly restUrl: string;
  readonly managementUrl: string;
  private readonly commands: Commands;
  private readonly mocks: Mocks;
  /** Advances in progress. One of a test that timed out must not move the next test's clock. */
  private readonly advances = new Set<Promise<unknown>>();

  private constructor(
    private readonly supervisor: Supervisor,
    logEntry: string,
    private readonly password: string | undefined,
    private readonly coverageFolder: string | undefined,
  ) {
    const address = (name: string) => String(logEntry.match(`"${name}":"([^"]+)"`)?.[1]);
    this.grpcAddress = address("grpc");
    this.restUrl = `http://${address("rest")}`;
    this.managementUrl = `http://${address("management")}`;
    this.commands = new Commands({
      SKEP_ADDRESS: address("grpc"),
      SKEP_REST_ADDRESS: address("rest"),
      SKEP_MANAGEMENT: address("management"),
      ...(password && { SKEP_USERNAME: "admin", SKEP_PASSWORD: password }),
    });
    this.mocks = new Mocks(this.commands, () => this.advanceClock(0));
    // For `afterEach(skep.reset)` and `after(skep.stop)`.
    this.reset = this.reset.bind(this);
    this.stop = this.stop.bind(this);
  }

  static async start(options: SkepOptions = {}): Promise<Skep> {
    const { flags = [], env = {}, coverage = process.env.SKEP_COVERAGE_DIR, ...unknown } = options;
    if (Object.keys(unknown).length > 0 || !Array.isArray(flags)) {
      const expected = '{ flags: ["--flag", ...], env: { NAME: "value" }, coverage: "folder" }';
      throw new TypeError(`Skep.start takes ${expected}, not ${JSON.stringify(options)}`);
    }
    const coverageFolder = coverage ? absolute(coverage) : undefined;
    const supervisor = new Supervisor(flags, env);
    let problem = "exited during its start";
    const timeout = setTimeout(() => {
      problem = `was not ready within ${TIMEOUT_MS / 1000} s`;
      void supervisor.stop();
    }, TIMEOUT_MS);
    const logEntry = await supervisor.ready.finally(() => clearTimeout(timeout));
    if (!logEntry) throw await supervisor.failure(problem);
    supervisor.unref();
    return new Skep(supervisor, logEntry, env.SKEP_ADMIN_PASSWORD, coverageFolder);
  }

  /** The configuration of a client from `@camunda8/orchestration-cluster-api` or `@camunda8/sdk`. */
  get clientConfig() {
    return {
      CAMUNDA_REST_ADDRESS: this.restUrl,
      CAMUNDA_AUTH_STRATEGY: this.password ? "BASIC" : "NONE",
      ...(this.password && {
        CAMUNDA_BASIC_AUTH_USERNAME: "admin",
        CAMUNDA_BASIC_AUTH_PASSWORD: this.password,
      }),
      ZEEBE_REST_ADDRESS: this.restUrl,
      ZEEBE_GRPC_ADDRESS: `grpc://${this.grpcAddress}`,
    } as const;
  }

  /** Assertions on an instance. Each waits for up to `timeout` milliseconds. */
  assertThat(instance: Instance, { timeout = 10_000 }: { timeout?: number } = {}): InstanceAssert {
    return instanceAssert((...args) => this.run(...args), instance, timeout);
  }

  /** Mocks the worker of a job type. It replaces an earlier mock of that type. */
  mockJob(jobType: string): MockBuilder {
    if (this.supervisor.hasEnded) throw new Error("Skep has stopped");
    return this.mocks.builder("job", jobType);
  }

  /** Deploys a stub of a called process. It replaces an earlier mock of that process. */
  mockProcess(
    processId: string,
    { versionTag, tenant }: { versionTag?: string; tenant?: string } = {},
  ): MockBuilder {
    if (this.supervisor.hasEnded) throw new Error("Skep has stopped");
    const options = Object.entries({ "version-tag": versionTag, tenant })
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => `--${name}=${value}`);
    return this.mocks.builder("process", processId, options);
  }

  /** The path, incidents and variables of the instances, those with incidents first. */
  async report(): Promise<string> {
    await this.checkRunning();
    const { status, stdout, stderr } = await this.commands.run(["report"]);
    if (status !== 0) throw new Error(`\`skep test report\` failed: ${stderr}`);
    return `${stdout}\n${stderr}`.trimEnd();
  }

  /** The server's time. */
  async now(): Promise<Date> {
    return new Date(JSON.parse(await this.send("GET", "clock")).epochMilli);
  }

  /** Stops the clock at `time`. */
  async pinClock(time: Date): Promise<void> {
    await this.send("POST", "clock/pin", { epochMilli: time.getTime() });
  }

  /**
   * Moves the clock through the due dates on the way, and waits for job workers at each. With
   * `jump` it moves in one step and waits for no worker, so activated jobs can time out.
   */
  async advanceClock(
    milliseconds: number,
    { jump = false }: { jump?: boolean } = {},
  ): Promise<void> {
    const body = { offsetMilli: milliseconds, jump };
    const advance = this.send("POST", "clock/add", body, jump ? TIMEOUT_MS : ADVANCE_TIMEOUT_MS);
    this.advances.add(advance);
    const { warnings = [] } = JSON.parse(
      await advance.finally(() => this.advances.delete(advance)),
    );
    for (const warning of warnings) console.error(`skep: warning: ${warning}`);
    await this.mocks.check();
  }

  /**
   * Prints the report if the current test has failed. Then ends the mocks, purges all data, and
   * returns to real time. Rejects if a mock has died.
   *
   * @param context The argument of `afterEach` in node:test or Vitest. Other values are ignored.
   */
  // The default keeps `reset.length` at 0. Otherwise Jest would pass a callback and wait for it.
  async reset(context: unknown = undefined): Promise<void> {
    const test = failedTest(context);
    try {
      if (test) await this.printReport(test);
      await this.recordCoverage();
      await this.mocks.check();
    } finally {
      await this.mocks.endAll();
      // In the other order, a clock that was pinned in the past would fire the remaining timers.
      await this.send("POST", "cluster/purge");
      await Promise.allSettled(this.advances);
      await this.send("DELETE", "clock");
    }
  }

  /** Ends the mocks and the server, and waits for them. */
  async stop(): Promise<void> {
    if (!this.supervisor.hasEnded) {
      await this.recordCoverage().catch((error) =>
        console.error(`skep: warning: ${error.message}`),
      );
    }
    await this.mocks.endAll();
    await this.supervisor.stop();
  }

  private async printReport(test: FailedTest): Promise<void> {
    const report = await this.report().catch((error: Error) => error.message);
    // A failed assertion of the kit has printed some instances already.
    const instances = report.split(/\n\n(?=process instance \d)/);
    const rest = instances.filter((it) => !test.message.includes(it));
    if (rest.length > 0) console.error(`Skep report of "${test.name}":\n${rest.join("\n\n")}`);
  }

  private async recordCoverage(): Promise<void> {
    if (this.coverageFolder) await this.run(["record", "--", this.coverageFolder]);
  }

  private async run(args: readonly string[], stdin?: string, waitMs?: number): Promise<string> {
    await this.checkRunning();
    const { status, stdout, stderr } = await this.commands.run(args, stdin, waitMs);
    if (status !== 0 && status !== UNMET) {
      // If the server has died, this rejects with its log.
      await this.now();
      throw new Error(`\`skep test ${args[0]}\` failed: ${stderr}`);
    }
    await this.mocks.check();
    if (status === UNMET) {
      const message = `${stderr.replace(/^error: /m, "")}\n\n${stdout}`.trimEnd();
      const error = new AssertionError({ message, operator: "fail" });
      // Node's `diff` names a mode, which Vitest would print as the difference.
      Reflect.deleteProperty(error, "diff");
      throw error;
    }
    if (stderr) console.error(stderr);
    return stdout;
  }

  private async checkRunning(): Promise<void> {
    // Another server may have the ports by now.
    if (this.supervisor.hasEnded) throw await this.supervisor.failure("has stopped");
  }

  private async send(
    method: string,
    endpoint: string,
    body?: object,
    timeout = TIMEOUT_MS,
  ): Promise<string> {
    const path = `/actuator/${endpoint}`;
    await this.checkRunning();
    const [status, content] = await http(method, this.managementUrl + path, timeout, body).catch(
      async (error) => {
        throw await this.supervisor.failure(`did not respond to ${method} ${path}: ${error}`);
      },
    );
    if (status < 300) return content;
    throw new Error(`Skep rejected ${method} ${path} with ${status}: ${content}`);
  }
}

/** Avoids `fetch` and the global agent, which tests mock and proxy settings redirect. */
async function http(
  method: string,
  url: string,
  timeout: number,
  body?: object,
): Promise<[number, string]> {
  const headers = { "Content-Type": "application/json" };
  const options = { method, headers, agent: false, signal: AbortSignal.timeout(timeout) };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(url, options, resolve).on("error", reject).end(JSON.stringify(body));
  });
  return [Number(response.statusCode), await text(response)];
}
