/** Timers and buffered messages, in their own lists and on the instance page. */
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { line } from "./models.ts";
import { browse, Person } from "./person.ts";
import { api, deploy, search, start, stateOf } from "./server.ts";

const PAUSE = {
  id: "pause",
  name: "Cooling off",
  xml: `<bpmn:intermediateCatchEvent id="pause" name="Cooling off"><bpmn:timerEventDefinition>
    <bpmn:timeDuration>P1000D</bpmn:timeDuration></bpmn:timerEventDefinition></bpmn:intermediateCatchEvent>`,
};

const RECEIVE = {
  id: "receive",
  name: "Receive",
  xml: '<bpmn:receiveTask id="receive" name="Receive" messageRef="deposit"/>',
};

const MESSAGE = `<bpmn:message id="deposit" name="deposit-paid"><bpmn:extensionElements>
  <zeebe:subscription correlationKey="=booking"/></bpmn:extensionElements></bpmn:message>`;

let browser: Browser;

beforeAll(async () => {
  browser = await browse();
  await deploy({
    "cooling.bpmn": line("cooling", "Cooling", [PAUSE]),
    "booking.bpmn": line("booking", "Booking", [RECEIVE]).replace("<bpmn:process", `${MESSAGE}$&`),
  });
});

afterAll(() => browser?.close());

it("changes a timer in the list, and fires it on the instance page", async () => {
  const { processInstanceKey } = await start("cooling");
  const path = `/events/timers?instance=${processInstanceKey}`;
  const me = await Person.at(browser, path, { timezoneId: "Europe/Berlin" });
  await me.sees("1 found");
  expect(await me.barriers()).toEqual([]);
  await me.press("Change");
  await me.type(/^New due date/, "2100-01-31T12:00:30");
  expect(await me.barriers()).toEqual([]);
  await me.press("Change due date");
  await me.sees("The due date of Cooling off is now 2100-01-31 12:00:30");
  const [timer] = await search("timers", { processInstanceKey });
  expect(timer?.dueDate).toBe("2100-01-31T11:00:30.000Z");

  await me.press(processInstanceKey);
  await me.page.getByRole("region", { name: "Details" }).getByText("changed").waitFor();
  await me.press("Fire");
  await me.press("Fire now");
  await me.sees("Cooling off has fired");
  await me.sees("0 found");
  expect(await stateOf(processInstanceKey)).toBe("COMPLETED");
  await me.leave();
});

it("says that a timer has fired while its dialog was open", async () => {
  const { processInstanceKey } = await start("cooling");
  const me = await Person.at(browser, `/events?instance=${processInstanceKey}`);
  await me.press("Fire");
  const [timer] = await search("timers", { processInstanceKey });
  await api(`/v2/timers/${timer?.timerKey}/firing`, {});
  await me.press("Fire now");
  await me.sees(/may have fired or been canceled/);
  await me.leave();
});

it("explains a near miss on the instance page, and deletes the message in the list", async () => {
  const { processInstanceKey } = await start("booking", { booking: "B-17" });
  await api(
    "/v2/messages/publication",
    `{"name": "deposit-paid", "correlationKey": "b-17 ", "timeToLive": 86400000,
      "variables": {"amount": 9007199254740993}}`,
  );
  const me = await Person.at(browser, `/instances/${processInstanceKey}?tab=messages`);
  await me.sees('"b-17 "');
  await me.press("Explain");
  await me.sees("Similar correlation key");
  await me.sees(/They differ in whitespace and case/);
  await me.page.getByRole("dialog").getByText("Variables").click();
  await me.sees("9007199254740993");
  expect(await me.barriers()).toEqual([]);
  await me.key("Escape");

  await me.press("Events");
  await me.press("Buffered messages");
  await me.type("Correlation key", "B17");
  await me.key("Enter");
  await me.page.waitForURL(/key=B17/);
  await me.settled();
  await me.sees("1 found");
  expect(await me.barriers()).toEqual([]);
  await me.press("Delete");
  await me.press("Delete message");
  await me.sees("0 found");
  expect(await search("buffered-messages", { name: "deposit-paid" })).toEqual([]);
  await me.leave();
});
