/** A server with login and 10 000 instances, for the test file that starts it, and a browser for its users. */
import type { Browser, BrowserContextOptions } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect } from "vitest";
import { CATCH_UP_MS, startingAt, times } from "./fill/fill.ts";
import { jobUserTask, line } from "./models.ts";
import { browse, Person } from "./person.ts";
import { PASSWORD, ProtectedServer } from "./protected-server.ts";
import { until } from "./until.ts";

/** Each waits at a job-based user task of the user `load-N` and the group `load`, and has the business id `load-N`. */
export const LOAD_INSTANCES = process.env.SKEP_FILL === "off" ? 0 : 10_000;

const ASSIGNED = '<zeebe:assignmentDefinition assignee="=who" candidateGroups="load"/>';

async function load(server: ProtectedServer): Promise<void> {
  if (LOAD_INSTANCES === 0) return console.warn("SKIPPED loading the server: SKEP_FILL=off");
  const sort = jobUserTask("sort", "Sort mail", ASSIGNED);
  await server.deploy({ "load.bpmn": line("load", "Mail room", [sort]) });
  const start = { processDefinitionId: "load", tenantId: "<default>", ...startingAt("sort") };
  await times(LOAD_INSTANCES, (at) => {
    const who = `load-${at}`;
    return server.api("POST", "/v2/process-instances", {
      ...start,
      businessId: who,
      variables: { who },
    });
  });
  const last = { businessId: `load-${LOAD_INSTANCES - 1}` };
  const hasLast = async () => (await server.search("process-instances", last)).length > 0;
  await until("the view has caught up", hasLast, CATCH_UP_MS);
}

export interface LoadedServer {
  /** Available from the file's own `beforeAll` on. */
  readonly server: ProtectedServer;
  /** Opens a page as this user. A page error or a forbidden request fails the test. */
  as: (username: string, path: string, options?: BrowserContextOptions) => Promise<Person>;
}

/** Registers the hooks of a test file. */
export function loadedServer(flags: readonly string[] = []): LoadedServer {
  let server: ProtectedServer;
  let browser: Browser;
  const people: Person[] = [];
  const forbidden: string[] = [];
  beforeAll(async () => {
    server = await ProtectedServer.start(flags);
    await load(server);
    browser = await browse();
  }, 2 * CATCH_UP_MS);
  afterAll(async () => {
    await browser?.close();
    await server?.stop();
  });
  afterEach(async () => {
    await Promise.all(people.splice(0).map((it) => it.leave()));
    expect(forbidden.splice(0)).toEqual([]);
  });
  return {
    get server() {
      return server;
    },
    async as(username, path, options) {
      const me = await Person.at(browser, path, { baseURL: server.url, ...options });
      people.push(me);
      me.page.on("response", (it) => it.status() === 403 && forbidden.push(it.url()));
      await me.logIn(username, PASSWORD);
      return me;
    },
  };
}
