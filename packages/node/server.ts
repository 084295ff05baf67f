/** An in-memory server with a virtual clock. */
import { type IncomingMessage, request } from "node:http";
import { text } from "node:stream/consumers";
import { Supervisor } from "./supervisor.js";

/** For the start and for each request. Generous, because CI machines stall. */
const TIMEOUT_MS = 60_000;

export interface SkepOptions {
  /** More flags for `skep serve`. */
  flags?: readonly string[];
  /** The server's environment. It inherits only PATH and TMPDIR. */
  env?: Record<string, string>;
}

/** A server on free loopback ports. It ends with `stop()` or with this process. */
export class Skep {
  /** `HOST:PORT`, plaintext. */
  readonly grpcAddress: string;
  readonly restUrl: string;
  readonly managementUrl: string;

  private constructor(
    private readonly supervisor: Supervisor,
    logEntry: string,
  ) {
    const address = (name: string) => String(logEntry.match(`"${name}":"([^"]+)"`)?.[1]);
    this.grpcAddress = address("grpc");
    this.restUrl = `http://${address("rest")}`;
    this.managementUrl = `http://${address("management")}`;
  }

  static async start(options: SkepOptions = {}): Promise<Skep> {
    const { flags = [], env = {}, ...unknown } = options;
    if (Object.keys(unknown).length > 0 || !Array.isArray(flags)) {
      const expected = '{ flags: ["--flag", ...], env: { NAME: "value" } }';
      throw new TypeError(`Skep.start takes ${expected}, not ${JSON.stringify(options)}`);
    }
    const supervisor = new Supervisor(flags, env);
    let problem = "exited during its start";
    const timeout = setTimeout(() => {
      problem = `was not ready within ${TIMEOUT_MS / 1000} s`;
      void supervisor.stop();
    }, TIMEOUT_MS);
    const logEntry = await supervisor.ready.finally(() => clearTimeout(timeout));
    if (!logEntry) throw await supervisor.failure(problem);
    supervisor.unref();
    return new Skep(supervisor, logEntry);
  }

  /** The configuration of a client from `@camunda8/orchestration-cluster-api` or `@camunda8/sdk`. */
  get clientConfig() {
    return {
      CAMUNDA_REST_ADDRESS: this.restUrl,
      CAMUNDA_AUTH_STRATEGY: "NONE",
      ZEEBE_REST_ADDRESS: this.restUrl,
      ZEEBE_GRPC_ADDRESS: `grpc://${this.grpcAddress}`,
    } as const;
  }

  /** The server's time. */
  async now(): Promise<Date> {
    return new Date(JSON.parse(await this.send("GET", "clock")).epochMilli);
  }

  /** Stops the clock at `time`. */
  async pinClock(time: Date): Promise<void> {
    await this.send("POST", "clock/pin", { epochMilli: time.getTime() });
  }

  /** Moves the clock forward, and resolves when all due timers have fired. */
  async advanceClock(milliseconds: number): Promise<void> {
    await this.send("POST", "clock/add", { offsetMilli: milliseconds });
  }

  /** Purges definitions, instances and history, and returns to real time. */
  async reset(): Promise<void> {
    // In the other order, a clock that was pinned in the past would fire the remaining timers.
    await this.send("POST", "cluster/purge");
    await this.send("DELETE", "clock");
  }

  /** Ends the server and waits for it. */
  stop(): Promise<void> {
    return this.supervisor.stop();
  }

  private async send(method: string, endpoint: string, body?: object): Promise<string> {
    const path = `/actuator/${endpoint}`;
    // Another server may have the port by now.
    if (this.supervisor.hasEnded) throw await this.supervisor.failure("has stopped");
    const [status, content] = await http(method, this.managementUrl + path, body).catch(
      async (error) => {
        throw await this.supervisor.failure(`did not respond to ${method} ${path}: ${error}`);
      },
    );
    if (status < 300) return content;
    throw new Error(`Skep rejected ${method} ${path} with ${status}: ${content}`);
  }
}

/** Avoids `fetch` and the global agent, which tests mock and proxy settings redirect. */
async function http(method: string, url: string, body?: object): Promise<[number, string]> {
  const headers = { "Content-Type": "application/json" };
  const options = { method, headers, agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(url, options, resolve).on("error", reject).end(JSON.stringify(body));
  });
  return [Number(response.statusCode), await text(response)];
}
