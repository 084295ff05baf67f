/** The conversation of an agent on the instance page. The test is the agent's job worker. */
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { line, task } from "./models.ts";
import { browse, Person } from "./person.ts";
import { api, deploy, start } from "./server.ts";

const MARKUP = '<img src="x" onerror="throw 1"> **bold**';

let browser: Browser;

beforeAll(async () => {
  browser = await browse();
});

afterAll(() => browser?.close());

const text = (it: string) => [{ contentType: "TEXT", text: it }];

const item = (role: string, historyItemId: string, more: object) => ({
  role,
  historyItemId,
  loopIteration: 1,
  producedAt: "2026-01-01T00:00:00Z",
  content: [],
  ...more,
});

it("shows messages as text, with tool calls and tokens, and follows the agent", async () => {
  const marked = line("advice", "Advice", [task("advise", "Advise")]).replace(
    "</bpmn:extensionElements>",
    '<zeebe:agentDefinition agentType="external"/>$&',
  );
  await deploy({ "advice.bpmn": marked });
  const { processInstanceKey } = await start("advice");
  const activation = { type: "advise", timeout: 600_000, maxJobsToActivate: 1, withLease: true };
  const { jobs } = await api<{ jobs: Record<string, string>[] }>("/v2/jobs/activation", activation);
  const { elementInstanceKey, jobKey, jobLeaseToken } = jobs[0] ?? {};
  const lease = { elementInstanceKey, jobKey, jobLeaseToken };
  const configuration = { model: "tiny", provider: "openai", systemPrompt: text("Be brief") };
  const { agentInstanceKey } = await api<Record<string, string>>("/v2/agent-instances", {
    ...lease,
    history: [
      item("CONFIGURATION", "a", configuration),
      item("USER", "b", { content: text(MARKUP) }),
    ],
  });

  const me = await Person.at(browser, "/nowhere");
  const requests: string[] = [];
  me.page.on("request", (request) => requests.push(request.url()));
  await me.page.goto(`/console/instances/${processInstanceKey}`);
  await me.settled();
  expect(requests.filter((url) => url.includes("agent"))).toEqual([]);
  await me.press("Agents");
  await me.sees(MARKUP);
  await me.settled();

  const toolCalls = [
    { toolCallId: "c", toolName: "find", elementId: null, arguments: { id: "A-1" } },
  ];
  const result = [{ contentType: "OBJECT", object: { paid: true } }];
  const history = [
    item("ASSISTANT", "c", { toolCalls, metrics: { inputTokens: 120, outputTokens: 7 } }),
    item("TOOL_RESULT", "d", { toolCalls, content: result }),
    item("ASSISTANT", "e", { content: text(`${"long ".repeat(500)}end`) }),
  ];
  await api(`/v2/agent-instances/${agentInstanceKey}`, { ...lease, history }, "PATCH");
  await me.sees('"id": "A-1"');
  await me.sees('"paid": true');
  await me.sees("Tokens: 120 in, 7 out");
  await me.press(/^Show all/);
  await me.sees(/long end$/);
  await api(`/v2/jobs/${jobKey}/completion`, { jobLeaseToken });
  await me.page.getByText("in progress").first().waitFor({ state: "detached" });
  expect(await me.page.locator(".conversation img").count()).toBe(0);
  expect(await me.barriers()).toEqual([]);
  await me.leave();
});
