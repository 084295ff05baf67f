/** A server with basic authentication and multi-tenancy, started by the test file that needs it. */
import { expect, vi } from "vitest";
import { RestClient } from "./rest-client.ts";
import { ServerProcess } from "./server-process.ts";

export const PASSWORD = "correct horse battery";

const WAIT = { timeout: 30_000, interval: 100 };

export class ProtectedServer {
  private constructor(
    readonly url: string,
    readonly stop: () => Promise<void>,
  ) {}

  static async start(flags: readonly string[] = []): Promise<ProtectedServer> {
    const child = await ServerProcess.spawn(
      ["--auth", "basic", "--multi-tenancy", "true", ...flags],
      {
        env: { SKEP_ADMIN_PASSWORD: PASSWORD },
      },
    );
    const server = new ProtectedServer(child.url, () => child.kill());
    // Credentials are sent only once the server is healthy, because failed logins are slowed down.
    await child.ready(() => server.search("process-instances"));
    return server;
  }

  client(user = "admin"): RestClient {
    return new RestClient(this.url, { authorization: `Basic ${btoa(`${user}:${PASSWORD}`)}` });
  }

  api<T = unknown>(method: string, path: string, body?: object, user = "admin"): Promise<T> {
    return this.client(user).request(method, path, body);
  }

  search(list: string, filter?: object): Promise<Record<string, string>[]> {
    return this.client().search(list, filter);
  }

  deploy(files: Record<string, string>, tenantId = "<default>"): Promise<void> {
    return this.client().deploy(files, tenantId);
  }

  async startInstance(processDefinitionId: string, variables = {}): Promise<string> {
    const tenant = { tenantId: "<default>" };
    return (await this.client().start(processDefinitionId, variables, tenant)).processInstanceKey;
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
