/** A server with single sign-on and multi-tenancy, its provider and a browser, for one test file. */
import type { Browser, BrowserContextOptions } from "playwright-core";
import { afterAll, afterEach, beforeAll } from "vitest";
import { CLIENT_ID, type Claims, OidcProvider } from "./oidc-provider.ts";
import { browse, Person } from "./person.ts";
import { reservePorts } from "./ports.ts";
import { RestClient } from "./rest-client.ts";
import { ServerProcess } from "./server-process.ts";

export const ADMIN = {
  sub: "0a11ce00-1111-4222-8333-444455556666",
  name: "Alice Root",
  preferred_username: "alice",
};

/** Registers the hooks of a test file. */
export function ssoServer(more: readonly string[] = []) {
  let provider: OidcProvider;
  let server: ServerProcess;
  let browser: Browser;
  const people: Person[] = [];
  const client = (claims: Claims = ADMIN) =>
    new RestClient(server.url, { authorization: `Bearer ${provider.token(claims)}` });

  beforeAll(async () => {
    provider = await OidcProvider.start();
    const port = Number((await reservePorts(1))[0]);
    const flags = [
      ...["--auth", "oidc", "--multi-tenancy", "true", "--oidc-issuer-uri", provider.issuer],
      ...["--oidc-audiences", CLIENT_ID, "--oidc-client-id", CLIENT_ID],
      ...["--public-url", `http://127.0.0.1:${port}`, ...more],
    ];
    const env = {
      SKEP_OIDC_CLIENT_SECRET: "a secret",
      CAMUNDA_SECURITY_INITIALIZATION_DEFAULTROLES_ADMIN_USERS: ADMIN.sub,
    };
    server = await ServerProcess.spawn(flags, { port, env });
    await server.ready(async () => (await client().count("roles")) > 0);
    browser = await browse();
  });
  afterEach(() => Promise.all(people.splice(0).map((it) => it.leave())));
  afterAll(() => Promise.all([browser?.close(), server?.kill(), provider?.stop()]));

  async function as(claims: Claims, path: string, options?: BrowserContextOptions) {
    const me = await Person.at(browser, path, { baseURL: server.url, ...options });
    people.push(me);
    provider.person = claims;
    await me.press(/^Log in with/);
    await me.page.getByRole("button", { name: "Log out" }).waitFor();
    return me;
  }

  return { client, as };
}
