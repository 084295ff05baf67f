/** The console of a protected server with `--base-path`. */
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { line, task } from "./models.ts";
import { browse, Person } from "./person.ts";
import { PASSWORD, ProtectedServer } from "./protected-server.ts";

const PREFIX = "/team/skep";

let server: ProtectedServer;
let browser: Browser;

beforeAll(async () => {
  server = await ProtectedServer.start(["--base-path", PREFIX]);
  browser = await browse();
});

afterAll(async () => {
  await browser?.close();
  await server?.stop();
});

it("keeps every request and link under the base path", async () => {
  await server.deploy({ "ship.bpmn": line("ship", "Ship", [task("road", "By road")]) });
  const key = await server.startInstance("ship");
  // A page that is opened without the prefix moves under it.
  const me = await Person.at(browser, "/instances", { baseURL: server.url });
  const urls: string[] = [];
  me.page.on("request", (it) => urls.push(it.url()));
  const collectLinks = async () => {
    await me.settled();
    const links = me.page.locator("a[href]");
    urls.push(
      ...(await links.evaluateAll((all) => all.map((it) => (it as HTMLAnchorElement).href))),
    );
  };
  await me.logIn("admin", PASSWORD);
  await me.page.locator(`a[href$="/instances/${key}"]`).first().waitFor();
  await collectLinks();
  await me.page.goto(`${PREFIX}/operate/processes/${key}`);
  await me.page.locator('[data-element-id="road"]').first().waitFor();
  await collectLinks();
  await me.logOut();

  const own = urls.filter((it) => it.startsWith(server.url));
  expect(own.filter((it) => !it.startsWith(`${server.url}${PREFIX}/`))).toEqual([]);
  for (const part of ["/login", "/assets/", "/api/changes", "/api/csv/", "/xml", "/logout"]) {
    expect(own.join(" ")).toContain(part);
  }
  await me.leave();
});
