/** A server with basic authentication and multi-tenancy, started by the test file that needs it. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, vi } from "vitest";

export const PASSWORD = "correct horse battery";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));

/** By default the binary that `cargo xtask console --test` has just built. */
const BINARY =
  process.env.SKEP_BINARY ?? resolve(ROOT, process.env.CARGO_TARGET_DIR ?? "target", "debug/skep");

const WAIT = { timeout: 30_000, interval: 100 };

async function freePort(): Promise<number> {
  const probe = createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  const { port } = probe.address() as AddressInfo;
  await once(probe.close(), "close");
  return port;
}

export class ProtectedServer {
  private constructor(
    readonly url: string,
    readonly stop: () => Promise<void>,
  ) {}

  static async start(): Promise<ProtectedServer> {
    const port = await freePort();
    const data = mkdtempSync(join(tmpdir(), "skep-console-"));
    const ports = ["--rest-port", String(port), "--grpc-port", "0", "--management-port", "0"];
    const access = ["--auth", "basic", "--multi-tenancy", "true"];
    // The other SKEP_ variables of the test run are not settings of this server.
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith("SKEP_"));
    const child = spawn(BINARY, ["serve", "--data-dir", data, ...ports, ...access], {
      env: { ...Object.fromEntries(inherited), SKEP_ADMIN_PASSWORD: PASSWORD },
    });
    let log = "";
    for (const output of [child.stdout, child.stderr]) output.on("data", (text) => (log += text));
    child.on("error", (error) => (log += error.message));
    const closed = new Promise((resolve) => child.on("close", resolve));
    const server = new ProtectedServer(`http://127.0.0.1:${port}`, async () => {
      child.kill();
      await closed;
      rmSync(data, { recursive: true, force: true });
    });
    try {
      // First without credentials, because failed logins are slowed down.
      await vi.waitFor(
        async () => expect((await fetch(`${server.url}/v2/status`)).ok).toBe(true),
        WAIT,
      );
      await vi.waitFor(() => server.api("POST", "/v2/process-instances/search", {}), WAIT);
    } catch (cause) {
      await server.stop();
      throw new Error(`${BINARY} did not start:\n${log}`, { cause });
    }
    return server;
  }

  async api<T = unknown>(method: string, path: string, body?: object, user = "admin"): Promise<T> {
    const isForm = body instanceof FormData;
    const response = await fetch(`${this.url}${path}`, {
      method,
      headers: {
        authorization: `Basic ${btoa(`${user}:${PASSWORD}`)}`,
        ...(body && !isForm && { "content-type": "application/json" }),
      },
      ...(body && { body: isForm ? body : JSON.stringify(body) }),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return (text === "" ? undefined : JSON.parse(text)) as T;
  }

  async search(list: string, filter?: object): Promise<Record<string, string>[]> {
    const path = `/v2/${list}/search`;
    return (await this.api<{ items: Record<string, string>[] }>("POST", path, { filter })).items;
  }

  async deploy(files: Record<string, string>, tenantId = "<default>"): Promise<void> {
    const form = new FormData();
    form.append("tenantId", tenantId);
    for (const [name, text] of Object.entries(files))
      form.append("resources", new Blob([text]), name);
    await this.api("POST", "/v2/deployments", form);
  }

  async startInstance(processDefinitionId: string, variables = {}): Promise<string> {
    const body = { processDefinitionId, variables, tenantId: "<default>" };
    type Started = { processInstanceKey: string };
    return (await this.api<Started>("POST", "/v2/process-instances", body)).processInstanceKey;
  }

  async createUser(username: string, role: string): Promise<void> {
    await this.api("POST", "/v2/users", { username, password: PASSWORD });
    await this.api("PUT", `/v2/roles/${role}/users/${username}`);
  }

  /** Waits until the user's rights, as JSON, contain the text. */
  async granted(user: string, text: string): Promise<void> {
    const rights = () => this.api("GET", "/console/api/rights", undefined, user);
    await vi.waitFor(async () => expect(JSON.stringify(await rights())).toContain(text), WAIT);
  }
}
