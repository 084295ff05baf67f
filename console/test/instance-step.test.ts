/** Stepping through an instance by hand. */
import { expect, it, onTestFinished } from "vitest";
import { eachItem, receive, timer, withErrorHandler, withMessage } from "./instance-models.ts";
import { activeIn, region, SOON } from "./instance-page.ts";
import { line, task } from "./models.ts";
import type { Person } from "./person.ts";
import { api, deploy, search, start, stateOf, variablesOf } from "./server.ts";
import { session } from "./session.ts";

const at = session("step-");

/** Older jobs of the same type: more than one activation takes. `SKEP_OTHER_JOBS=10000` runs the test at full size. */
const OTHER_JOBS = Number(process.env.SKEP_OTHER_JOBS ?? 120);

const submit = (me: Person, name: string) =>
  me.page.getByRole("dialog").getByRole("button", { name, exact: true }).click();

it(
  "completes, fails and throws from exactly the selected job",
  async () => {
    const xml = withErrorHandler(
      eachItem("step-jobs", task("pay", "Pay", "step-pay")),
      "each",
      "DECLINED",
    );
    await deploy({ "jobs.bpmn": xml });
    const other = await start("step-jobs", {
      items: Array.from({ length: OTHER_JOBS }, (_, at) => at),
    });
    const untouched = async () => {
      const filter = {
        processInstanceKey: other.processInstanceKey,
        state: "CREATED",
        deadline: { $exists: false },
      };
      return (await search("jobs", filter)).length;
    };
    await expect.poll(untouched, { timeout: 20_000 + 20 * OTHER_JOBS }).toBe(OTHER_JOBS);
    const { processInstanceKey: key } = await start("step-jobs", { items: ["a", "b", "c"] });
    const jobs = async () =>
      (await search("jobs", { processInstanceKey: key }))
        .sort((one, other) =>
          Number(BigInt(one.elementInstanceKey ?? 0) - BigInt(other.elementInstanceKey ?? 0)),
        )
        .map((it) => it.state);

    const me = await at(`/instances/${key}`);
    await me.press("Step through");
    const rows = region(me, "Step through").getByRole("listitem");
    await rows.filter({ hasText: 'Each #3 (item = "c") › Pay' }).waitFor();
    await region(me, "History").getByRole("link", { name: "Each #2" }).click();
    await expect
      .poll(() => rows.allInnerTexts(), SOON)
      .toEqual([expect.stringContaining("Each #2")]);
    await me.press("Complete job");
    await me.type(/^Variables, as/, '{"receipt": 9007199254740993}');
    expect(await me.barriers()).toEqual([]);
    await submit(me, "Complete job");
    await me.sees(/Job \d+ is completed\. Active now: "Pay"\./);
    expect(await jobs()).toEqual(["CREATED", "COMPLETED", "CREATED"]);
    expect((await variablesOf(key)).receipt).toBe("9007199254740993");

    await rows.filter({ hasText: "Each #3" }).getByRole("button", { name: "Fail job" }).click();
    await me.type("Error message", "No <b>funds</b>");
    await submit(me, "Fail job");
    await me.sees('has failed, with 0 retries left. New incident at "Pay": No <b>funds</b>');
    expect(await jobs()).toEqual(["CREATED", "COMPLETED", "FAILED"]);

    await rows.filter({ hasText: "Each #1" }).getByRole("button", { name: "Throw error" }).click();
    await me.press("DECLINED");
    await submit(me, "Throw error");
    await me.sees('has thrown the error "DECLINED". Active now: "Handle".');
    expect(await activeIn(key)).toEqual(["handle"]);
    expect(await untouched()).toBe(OTHER_JOBS);
  },
  60_000 + 40 * OTHER_JOBS,
);

it("publishes the awaited message, says who got it, and advances the clock to the next timer", async () => {
  onTestFinished(() => api("/v2/clock/reset", {}));
  const nodes = [receive("paid", "Await payment"), timer("cool", "Cool down", "PT1H")];
  await deploy({ "events.bpmn": withMessage(line("step-events", "Events", nodes), "step-paid") });
  const { processInstanceKey: rival } = await start("step-events", { order: "A7" });
  const { processInstanceKey: key } = await start("step-events", { order: "A7" });
  const me = await at(`/instances/${key}?mode=step`);
  await me.press("Publish message");
  await me.sees("1 other subscription has the same name and correlation key");
  await submit(me, "Publish message");
  await me.sees(`has not reached this element. It was correlated to the instance ${rival}.`);
  expect(await activeIn(key)).toEqual(["paid"]);
  await me.press("Publish message");
  await submit(me, "Publish message");
  await me.sees('The message "step-paid" was correlated. Active now: "Cool down".');
  expect(await activeIn(key)).toEqual(["cool"]);

  await me.press("Advance to next timer");
  await me.sees("The clock is the whole server's.");
  await submit(me, "Advance clock");
  await me.sees('The timer "Cool down" has fired. The instance has completed.');
  expect([await stateOf(key), await stateOf(rival)]).toEqual(["COMPLETED", "COMPLETED"]);
  await me.press("Reset server clock");
  await me.sees("The clock was reset.");
});
