/** What a correction plans and refuses in situations that the random models do not have. */
import { expect, it, onTestFinished, vi } from "vitest";
import type { Plan, Policy } from "../src/correction/plan.ts";
import { correctAll, correctionServer, examineAll } from "./correction-server.ts";
import { callActivity, constant, decision, line, script, task, userTask } from "./models.ts";

const client = correctionServer("recorded");
const RECORDED =
  '<bpmn:extensionElements><zeebe:properties><zeebe:property name="skep.variableHistory" value="true"/></zeebe:properties></bpmn:extensionElements>';
const HOLD = userTask("hold", "Hold");

type Nodes = Parameters<typeof line>[2];

const deploy = (id: string, nodes: Nodes, more = "") =>
  client().deploy({
    "a.bpmn": line(id, id, nodes)
      .replace('isExecutable="true">', `$&${RECORDED}`)
      .replace("<bpmn:process", `${more}$&`),
  });
const start = async (id: string, variables = {}) =>
  (await client().start(id, variables)).processInstanceKey;
const variable = async (scopeKey: string, name: string) =>
  (await client().search("variables", { scopeKey, name }))[0]?.value;
const work = async (type: string, variables = {}) => {
  for (const job of await client().activate(type)) await client().complete(job, variables);
};
const set = (key: string, variables: object) =>
  client().request("PUT", `/v2/element-instances/${key}/variables`, { variables });
const correlate = (correlationKey: string, variables = {}) =>
  client().request("POST", "/v2/messages/correlation", { name: "paid", correlationKey, variables });
const message = (key: string) =>
  `<bpmn:message id="m" name="paid"><bpmn:extensionElements><zeebe:subscription correlationKey="=${key}"/></bpmn:extensionElements></bpmn:message>`;
const receive = (extensions = "") => ({
  id: "wait",
  name: "",
  xml: `<bpmn:receiveTask id="wait" messageRef="m"><bpmn:extensionElements>${extensions}</bpmn:extensionElements></bpmn:receiveTask>`,
});

/** An instance with `total` 100 that has passed the faulty script, and the deployed fix. */
async function faulty(id: string, rest: Nodes = [], fix = "total + 5", more = "") {
  await deploy(id, [script("total", "Fee", "total + 50"), ...rest, HOLD], more);
  const key = await start(id, { total: 100 });
  await deploy(id, [script("total", "Fee", fix), ...rest, HOLD], more);
  return key;
}

async function only(id: string, element = "total", version = 1) {
  const { corrections, fix } = await examineAll(id, element, version);
  const [correction] = corrections;
  if (!correction || corrections.length > 1) throw new Error(`${corrections.length} corrections`);
  const apply = async (policy: Policy) => (await correctAll(corrections, fix, policy))[0];
  return { ...correction, apply };
}

/** Runs `race` after the console's last check, before the server gets the correction. */
function beforeRequest(race: () => Promise<unknown>): void {
  const send = fetch;
  const spy = vi.spyOn(globalThis, "fetch").mockImplementation(async (url, init) => {
    if (url === "/console/api/corrections") await race();
    return send(url, init);
  });
  onTestFinished(() => spy.mockRestore());
}

const versionOf = async (processInstanceKey: string) =>
  (await client().search("process-instances", { processInstanceKey }))[0]?.processDefinitionVersion;

it("needs a choice for a job that has returned something, and then keeps or repeats it", async () => {
  for (const [policy, jobs, paid] of [
    ["keep", 1, "150"],
    ["repeat", 2, "null"],
  ] as const) {
    const key = await faulty(policy, [task("charge", "Charge", policy)]);
    await work(policy, { paid: 150 });
    const { plans, apply } = await only(policy);
    expect(plans.exclude).toMatch('"Charge" ran with the old total');
    expect(await apply(policy)).toBeNull();
    expect([await variable(key, "total"), await variable(key, "paid")]).toEqual(["105", paid]);
    expect(await client().count("jobs", { type: policy })).toBe(jobs);
    expect((await examineAll(policy, "total")).corrections).toEqual([]);
  }
});

it("needs a choice for a job that a worker holds", async () => {
  await faulty("held", [task("charge", "Charge", "held")]);
  expect((await only("held")).plans.exclude).toMatchObject({ kept: [], repeated: [] });
  await client().activate("held");
  expect((await only("held")).plans.exclude).toMatch("is at a worker with the old total");
});

it("leaves a value that a worker has confirmed", async () => {
  await faulty("confirmed", [task("check", "Check", "confirmed")]);
  await work("confirmed", { total: 150 });
  expect((await only("confirmed")).plans.keep).toBeTypeOf("string");
});

it("does not select a value that somebody has changed since", async () => {
  await set(await faulty("edited"), { total: 120 });
  expect((await only("edited")).caveats).toEqual([expect.stringContaining("total was changed")]);
});

it("does not take a token that was moved back by hand for a correction", async () => {
  const key = await faulty("twice");
  await client().request("POST", `/v2/process-instances/${key}/modification`, {
    terminateInstructions: [{ elementId: "hold" }],
    activateInstructions: [{ elementId: "total" }],
  });
  expect((await only("twice")).caveats).toEqual(["it has run again before"]);
});

it("does not select instances of a version in which the element was different", async () => {
  await faulty("older", [], "total + 500");
  await deploy("older", [script("total", "Fee", "total + 5"), HOLD]);
  expect((await only("older", "total", 2)).caveats).toHaveLength(1);
});

it("does not select results of an older decision than the faulty one", async () => {
  await deploy("rates", [decision("rate", "Rate", "rate"), HOLD]);
  const keys = [];
  for (const value of ["6", "70", "7"]) {
    await client().deploy({ "rate.dmn": constant("rate", value) });
    keys.push(await start("rates", { total: 1 }));
  }
  const { corrections } = await examineAll("rates", "rate");
  expect(corrections.map((it) => [it.instance.processInstanceKey, it.caveats.length])).toEqual([
    [keys[0], 1],
    [keys[1], 0],
  ]);
});

it("refuses a fix that reads a variable that the instance never had", async () => {
  await faulty("missing", [], "total + fee");
  expect((await only("missing")).plans.repeat).toMatch("would give null");
});

it("runs an element that reads the clock again only by choice, on the restored value", async () => {
  const key = await faulty("clock", [], "if today().year > 2000 then total + 5 else 0");
  const { plans, apply } = await only("clock");
  expect(plans.keep).toMatch("reads the clock");
  expect(await apply("repeat")).toBeNull();
  expect(await variable(key, "total")).toBe("105");
});

it("keeps all digits", async () => {
  await deploy("digits", [script("total", "Fee", "total + 50"), HOLD]);
  const body = '{"processDefinitionId":"digits","variables":{"total":9007199254740993}}';
  await client().request("POST", "/v2/process-instances", body);
  await deploy("digits", [script("total", "Fee", "total + 2"), HOLD]);
  const { instance, apply } = await only("digits");
  expect(await apply("exclude")).toBeNull();
  expect(await variable(instance.processInstanceKey, "total")).toBe("9007199254740995");
});

it("changes nothing in an instance that has moved on since the preview", async () => {
  const key = await faulty("moved", [task("charge", "Charge", "moved")]);
  const { apply } = await only("moved");
  await work("moved", { paid: 150 });
  expect(await apply("exclude")).toMatch("has moved on");
  expect(await variable(key, "total")).toBe("150");
});

it.each([
  ["written", { total: 120 }, "120", "'total'"],
  ["read", { net: 2 }, "150", "'net'"],
])("is rejected if a %s variable changes in the last moment", async (id, edit, total, name) => {
  const key = await faulty(id);
  await set(key, { net: 1 });
  const { apply } = await only(id);
  beforeRequest(() => set(key, edit));
  expect(await apply("exclude")).toBe(
    `not changed, because it has received a new value for ${name} since the preview`,
  );
  expect([await variable(key, "total"), await versionOf(key)]).toEqual([total, 1]);
});

it("is rejected if a job is completed in the last moment", async () => {
  const key = await faulty("completed", [task("charge", "Charge", "completed")]);
  const { apply } = await only("completed");
  beforeRequest(() => work("completed"));
  expect(await apply("exclude")).toBe("not changed, because it has moved on since the preview");
  expect([await variable(key, "total"), await versionOf(key)]).toEqual(["150", 1]);
});

it("changes nothing if a worker has taken a job since the preview", async () => {
  const key = await faulty("taken", [task("charge", "Charge", "taken")]);
  const { apply } = await only("taken");
  await client().activate("taken");
  expect(await apply("exclude")).toMatch(
    "not changed, because a worker has activated the job of 'charge'",
  );
  expect(await variable(key, "total")).toBe("150");
});

it("changes nothing if a job is activated between the check and the write", async () => {
  await faulty("activated", [task("charge", "Charge", "activated")]);
  const { apply } = await only("activated");
  beforeRequest(() => client().activate("activated"));
  expect(await apply("exclude")).toMatch("not changed, because a worker has activated");
});

it("needs a choice for a job that has timed out, because its worker can still complete it", async () => {
  await faulty("late", [task("charge", "Charge", "late")]);
  const { apply } = await only("late");
  const request = { type: "late", timeout: 1, maxJobsToActivate: 1 };
  await client().text("POST", "/v2/jobs/activation", request);
  await expect
    .poll(() => client().search("jobs", { type: "late", state: "TIMED_OUT" }), { timeout: 30_000 })
    .toHaveLength(1);
  expect(await apply("exclude")).toBe("not changed, because it has changed since the preview");
  expect((await only("late")).plans.exclude).toMatch("is at a worker with the old total");
});

it("changes nothing if a side branch has run to its end since the preview", async () => {
  const hold = userTask("review", "Review");
  hold.xml +=
    '<bpmn:boundaryEvent id="told" attachedToRef="review" cancelActivity="false"><bpmn:messageEventDefinition messageRef="m"/></bpmn:boundaryEvent><bpmn:sequenceFlow id="to-copy" sourceRef="told" targetRef="copy"/>';
  hold.xml += script("copy", "Copy", "total").xml;
  const key = await faulty("branch", [hold], undefined, message("3"));
  const { apply } = await only("branch");
  await correlate("3");
  expect(await apply("exclude")).toBe("not changed, because it has changed since the preview");
  expect([await variable(key, "total"), await variable(key, "copy")]).toEqual(["150", "150"]);
});

it("rolls back the migration and the values if a later step is rejected", async () => {
  const key = await faulty("undone", [task("charge", "Charge", "undone")]);
  await work("undone", { paid: 150 });
  const { plans, apply } = await only("undone");
  Object.assign((plans.repeat as Plan).rerun ?? {}, { elementId: "missing" });
  expect(await apply("repeat")).toMatch("not changed, because the engine rejected a step");
  expect([await variable(key, "total"), await versionOf(key)]).toEqual(["150", 1]);
});

it("splits large corrections, and leaves out only one that exceeds a request", async () => {
  const version = (mark: string) => [script("text", "Mark", `text + &quot;${mark}&quot;`), HOLD];
  await deploy("large", version("?"));
  for (const length of [300_000, 2_200_000, 300_000])
    await start("large", { text: "x".repeat(length) });
  await deploy("large", version("!"));
  const { corrections, fix } = await examineAll("large", "text");
  const before = await client().count("batch-operations");
  expect(await correctAll(corrections, fix, "exclude")).toEqual([
    null,
    "not changed, because its values exceed a request",
    null,
  ]);
  expect(await client().count("batch-operations")).toBe(before + 2);
});

it("opens a subscription again whose correlation key was wrong", async () => {
  const key = await faulty("keyed", [receive()], undefined, message("string(total)"));
  expect(await (await only("keyed")).apply("exclude")).toBeNull();
  await correlate("105");
  expect(await client().count("user-tasks", { processInstanceKey: key })).toBe(1);
});

it("needs a choice to restart an element that has consumed its message", async () => {
  const output =
    '<zeebe:ioMapping><zeebe:output source="=assert(total, total = 105)" target="paid"/></zeebe:ioMapping>';
  await faulty("consumed", [receive(output)], undefined, message("1"));
  await correlate("1");
  expect((await only("consumed")).plans.keep).toMatch('"wait" may be repeated');
});

it("needs a choice to restart a user task that has listeners", async () => {
  const extensions =
    '<zeebe:assignmentDefinition candidateGroups="=string(total)"/><zeebe:taskListeners><zeebe:taskListener eventType="creating" type="notify"/></zeebe:taskListeners>';
  await faulty("notified", [userTask("check", "Check", extensions)]);
  await work("notify");
  expect((await only("notified")).plans.keep).toMatch('"Check" may be repeated');
});

it("leaves out a user task whose listener may deny a new local value", async () => {
  const extensions =
    '<zeebe:ioMapping><zeebe:input source="=total" target="amount"/></zeebe:ioMapping><zeebe:taskListeners><zeebe:taskListener eventType="updating" type="guard"/></zeebe:taskListeners>';
  await faulty("guarded", [userTask("check", "Check", extensions)]);
  expect((await only("guarded")).plans.repeat).toMatch('"Check" has a listener that may deny');
});

it("needs a choice for a value that a message may have confirmed", async () => {
  const key = await faulty("messaged", [receive()], undefined, message("2"));
  await correlate("2", { total: 150 });
  const { plans, apply } = await only("messaged");
  expect(plans.exclude).toMatch("may have confirmed the old total");
  expect(await apply("keep")).toBeNull();
  expect(await variable(key, "total")).toBe("105");
});

it("takes back an error that a worker threw because of the old value", async () => {
  const charge = task("charge", "Charge", "declined");
  charge.xml +=
    '<bpmn:boundaryEvent id="caught" attachedToRef="charge"><bpmn:errorEventDefinition/></bpmn:boundaryEvent><bpmn:sequenceFlow id="to-call" sourceRef="caught" targetRef="call"/>';
  charge.xml += userTask("call", "Call the customer").xml;
  const key = await faulty("declined", [charge]);
  for (const { jobKey } of await client().activate("declined"))
    await client().request("POST", `/v2/jobs/${jobKey}/error`, { errorCode: "LIMIT" });
  const { plans, apply } = await only("declined");
  expect(plans.exclude).toMatch('"Charge" ran with the old total');
  expect(await apply("repeat")).toBeNull();
  const active = await client().search("element-instances", {
    processInstanceKey: key,
    state: "ACTIVE",
  });
  expect(active.map((it) => it.elementId)).toEqual(["charge"]);
});

it("restarts a script that has an incident", async () => {
  await deploy("stuck", [script("total", "Fee", "assert(totl, totl != null)"), HOLD]);
  const key = await start("stuck", { total: 100 });
  await deploy("stuck", [script("total", "Fee", "total + 5"), HOLD]);
  expect(await (await only("stuck")).apply("exclude")).toBeNull();
  expect(await variable(key, "total")).toBe("105");
});

it("runs a new element that replaces the faulty one", async () => {
  await deploy("replaced", [script("total", "Fee", "total + 50"), HOLD]);
  const key = await start("replaced", { total: 100 });
  await deploy("replaced", [script("sum", "Sum", "total + 5"), HOLD]);
  expect(await (await only("replaced", "sum")).apply("repeat")).toBeNull();
  expect([await variable(key, "total"), await variable(key, "sum")]).toEqual(["100", "105"]);
});

it("repeats a job after a fix of its worker, and does not select it twice", async () => {
  await deploy("worker", [task("price", "Price", "price"), HOLD]);
  const key = await start("worker", { total: 100 });
  await work("price", { total: 150 });
  const { plans, apply } = await only("worker", "price");
  expect(plans.keep).toMatch("cannot be computed");
  expect((plans.repeat as Plan).writes).toMatchObject([{ before: "150", after: "100" }]);
  expect(await apply("repeat")).toBeNull();
  expect(await variable(key, "total")).toBe("100");
  expect((await only("worker", "price")).caveats).toEqual(["it has run again before"]);
});

it("names a caller without variable history, and counts instances whose callers have ended", async () => {
  await deploy("inner", [script("total", "Fee", "50")]);
  const call = callActivity("call", "Call", "inner");
  await client().deploy({ "a.bpmn": line("outer", "Outer", [call, HOLD]) });
  await deploy("ended", [call]);
  const key = await start("outer");
  await start("ended");
  await deploy("inner", [script("total", "Fee", "5")]);
  const { instance, plans } = await only("inner");
  expect(instance.processInstanceKey).toBe(key);
  expect(plans.repeat).toMatch("outer has no complete variable history");
  expect((await examineAll("inner", "total")).ended.totalItems).toBe(1);
});
