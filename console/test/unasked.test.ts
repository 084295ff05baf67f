/** With login: nothing happens that nobody asked for, and nothing is hidden that the user needs. */
import { expect, it } from "vitest";
import { field, form } from "./forms.ts";
import { complete, has, inbox, input, lists, NOTE, TEAM, withStartForm } from "./inbox.ts";
import { callActivity, line, task, userTask } from "./models.ts";

const { loaded, as, grant, start, deploy, taskOf, variablesOf, setVariables } = inbox();

it("shows a task worker the new amount instead of approving it", async () => {
  await deploy("amount", [
    field("number", "amount", { readonly: true }),
    field("checkbox", "approved"),
  ]);
  const one = await start("amount", "a", { amount: 100, approved: null });
  const me = await as("ada", one.path);
  await has(me, "amount", "100");
  await me.page.route(
    "**/completion",
    (route) => setVariables(one, { amount: 90_000 }).then(() => route.continue()),
    { times: 1 },
  );
  await me.press("Complete and next");
  await me.page.getByLabel("Change of amount").waitFor();
  await has(me, "amount", "90000");
  expect(await me.page.getByLabel("Change of amount").locator("dd").allInnerTexts()).toEqual([
    "100",
    "90000",
  ]);
  expect((await taskOf(one)).state).toBe("CREATED");
  expect(await me.barriers()).toEqual([]);
  await complete(me);
  expect(await variablesOf(one.instance)).toEqual({ amount: "90000", approved: "false" });
});

it("stops a task without a form too", async () => {
  await deploy("plain");
  const one = await start("plain", "a", { amount: 100 });
  const me = await as("ada", one.path);
  await me.sees("Variables to set");
  await setVariables(one, { amount: 200 });
  await me.press("Complete and next");
  await me.page.getByLabel("Change of amount").waitFor();
  await complete(me);
});

it("takes an ISO date, and names a text that is no date", async () => {
  await deploy("day", [{ type: "datetime", subtype: "date", key: "day", dateLabel: "day" }]);
  const one = await start("day", "a");
  const me = await as("ada", one.path, { locale: "de-DE" });
  await me.type("day", "31.2.2027");
  await me.key("Control+Enter");
  await me.sees('day: you typed "31.2.2027", but the field did not take it.');
  await me.type("day", "2027-04-01");
  await me.key("Control+Enter");
  await me.sees(/^Completed "/);
  expect(await variablesOf(one.instance)).toEqual({ day: '"2027-04-01"' });
});

it("gives a worker the instructions, values in the rows, a search by value, and no menu", async () => {
  const check = userTask("check", "Check refund", `<zeebe:formDefinition formId="told"/>${TEAM}`);
  const xml = check.xml.replace(
    "<bpmn:extensionElements>",
    "<bpmn:documentation>Ask &lt;b&gt;the lead&lt;/b&gt;.</bpmn:documentation>$&",
  );
  const image = { type: "image", source: "http://127.0.0.1:9/logo.png", alt: "Logo" };
  await loaded.server.deploy({
    "a.bpmn": line("told", "Refunds", [{ ...check, xml }]),
    "a.form": form("told", [
      image,
      field("textfield", "customer.name", { label: "Customer" }),
      field("number", "total", { label: "Total" }),
    ]),
  });
  await start("told", "a", { customer: { name: "Zoë Müller" }, total: 30 });
  await start("told", "b", { customer: { name: "Ben Ali" }, total: 40, net: 33 });
  const me = await as("ada", "/tasks?process=told", { viewport: { width: 390, height: 844 } });
  await me.sees(/^Customer: Ben Ali · Total: 40$/);
  expect(
    await me.page.getByRole("banner").getByRole("navigation").getByRole("link").allInnerTexts(),
  ).toEqual(["Tasks"]);
  await me.type("Find tasks", "müller");
  await lists(me, "a");
  await me.press(/Zoë Müller/);
  await me.sees("Ask <b>the lead</b>.");
  await me.page.getByLabel("Blocked content").getByText(image.source).waitFor();
  expect(me.complaints.splice(0).join()).toContain("Content Security Policy");
});

it("asks before Escape discards a start form, also if it is pressed again", async () => {
  await loaded.server.deploy({
    "a.bpmn": withStartForm("ask", "Ask"),
    "leave.form": form("leave", NOTE),
  });
  const me = await as("admin", "/processes?process=ask");
  await me.press("Start instance");
  await me.type("note", "a long explanation");
  for (let times = 0; times < 3; times += 1) await me.key("Escape");
  await me.press("Keep editing");
  expect(await input(me, "note").inputValue()).toBe("a long explanation");
  await me.press("Close");
  await me.press("Discard");
  await me.page.getByRole("dialog").waitFor({ state: "detached" });
});

it("keeps Enter and Escape in a nested dialog from the repair behind it", async () => {
  const steps = [task("nested-pay", "Pay")];
  await loaded.server.deploy({ "a.bpmn": line("nested", "Nested", steps) });
  const { instance } = await start("nested", "a");
  const client = loaded.server.client();
  for (const job of await client.activate("nested-pay")) await client.fail(job, "declined");
  await loaded.server.deploy({ "a.bpmn": line("nested", "Renamed", steps) });
  const me = await as("admin", `/instances/${instance}`);
  await me.press("Repair");
  await me.press(/^Use version 2/);
  await me.page.getByLabel("Target process").press("Enter");
  await me.key("Escape");
  await me.settled();
  expect(await me.page.getByRole("dialog").count()).toBe(1);
  expect(await client.count("incidents", { processInstanceKey: instance, state: "ACTIVE" })).toBe(
    1,
  );
});

it("tells an operator that an incident is in a process that she may not read", async () => {
  await loaded.server.createUser("olga", "member");
  await grant("olga", "COMPONENT", "operate", "ACCESS");
  await grant(
    "olga",
    "PROCESS_DEFINITION",
    "outer",
    "READ_PROCESS_INSTANCE",
    "READ_PROCESS_DEFINITION",
    "UPDATE_PROCESS_INSTANCE",
  );
  await loaded.server.deploy({
    "a.bpmn": line("outer", "Outer", [callActivity("call", "Call", "inner")]),
    "b.bpmn": line("inner", "Inner", [task("inner-pay", "Pay")]),
  });
  const { instance } = await start("outer", "a");
  const client = loaded.server.client();
  for (const job of await client.activate("inner-pay")) await client.fail(job, "declined");
  const me = await as("olga", "/");
  await me.sees("The incidents are in called processes that you may not read.");
  await me.page.goto(`/console/instances/${instance}`);
  await me.sees("A called instance has an incident, but you may not read its process.");
  await me.page.goto("/console/instances?state=incident");
  await me.page.getByRole("checkbox").last().check();
  await me.press("Retry");
  await me.sees("has its incident in a called process that you may not read or update");
});

it("removes a user's drafts at the logout, after a question", async () => {
  await deploy("private", NOTE);
  const one = await start("private", "a");
  const me = await as("ada", one.path);
  await me.type("note", "a diagnosis");
  const storage = () => me.page.evaluate(() => JSON.stringify({ ...localStorage }));
  await me.press("Log out");
  await me.sees("This removes your drafts of 1 task from this browser.");
  await me.press("Cancel");
  expect(await storage()).toContain("a diagnosis");
  await me.logOut();
  expect(await storage()).not.toContain("a diagnosis");
});
