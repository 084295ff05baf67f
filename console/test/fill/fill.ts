/**
 * The data that the browser tests run beside. Process ids and job types start with `fill-`, and no timer is ever due, so it
 * changes only if a test addresses it. Tests may read it, but must not change it.
 */
import { setTimeout } from "node:timers/promises";
import { callActivity, forEach, line, needs, task, userTask } from "../models.ts";
import type { RestClient } from "../rest-client.ts";
import { until } from "../until.ts";
import { type PublicModel, publicModels } from "./public-models.ts";

/** With the other instances, this exceeds the 10 000 at which a search stops counting. */
export const PARCELS = 10_000;
export const ITERATIONS = 1_500;
/** Each calls a payment, which calls a card check. */
export const ORDERS = 120;
/** More than one page of a list. */
export const FAILED_ORDERS = 110;
const REVIEWS = 20;

/** Requests in flight: enough for the server to commit them in batches. */
const CONCURRENCY = 32;

/** A server that still rejects a request after the last pause is stuck, not busy. */
const BACKOFF_MS = { first: 25, last: 30_000 };

/** A debug build's view lags behind the fill, on a busy machine by minutes. */
export const CATCH_UP_MS = 600_000;

/** Deployed last, to mark a server as filled. */
const MARKER = "fill-complete";

export interface Filled {
  /** The instance with the multi-instance; one iteration has an incident. */
  multiInstance: string;
  /** An order whose incident is two calls down. */
  failedOrder: string;
  /** One instance of each public model, largest first. Empty if the models are absent. */
  publicInstances: { file: string; key: string; task: string }[];
}

const MODELS = {
  "parcel.bpmn": line("fill-parcel", "Parcel", [task("deliver", "Deliver", "fill-deliver")]),
  "payroll.bpmn": line("fill-payroll", "Payroll", [
    forEach("each", "Each employee", "items", needs("transfer", "Transfer", "item")),
  ]),
  "order.bpmn": line("fill-order", "Web order", [callActivity("pay", "Collect", "fill-payment")]),
  "payment.bpmn": line("fill-payment", "Collection", [callActivity("card", "Card", "fill-card")]),
  "card.bpmn": line("fill-card", "Card check", [needs("authorize", "Authorize", "acquirer")]),
  "review.bpmn": line("fill-review", "Audit", [
    userTask("audit", "Audit", '<zeebe:assignmentDefinition candidateGroups="fill-auditors"/>'),
  ]),
};

type Action = (index: number) => Promise<unknown>;

/** Sends a request again after backpressure, which rejects it before it has any effect. */
async function withBackoff(action: Action, index: number): Promise<unknown> {
  for (let pauseMs = BACKOFF_MS.first; ; pauseMs *= 2) {
    try {
      return await action(index);
    } catch (error) {
      if (!String(error).includes("RESOURCE_EXHAUSTED") || pauseMs > BACKOFF_MS.last) throw error;
      await setTimeout(pauseMs);
    }
  }
}

export async function times(count: number, action: Action): Promise<void> {
  let next = 0;
  const worker = async () => {
    while (next < count) await withBackoff(action, next++);
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, worker));
}

/** Skipping the start event saves a third of an instance's records. */
export const startingAt = (elementId: string) => ({ startInstructions: [{ elementId }] });

async function create(client: RestClient, models: readonly PublicModel[]): Promise<void> {
  await client.deploy(MODELS);
  for (const { file, xml, process, task } of models) {
    await client.deploy({ [file]: xml });
    await client.start(process, {}, { businessId: `fill-${file}`, ...startingAt(task) });
  }
  const items = Array.from({ length: ITERATIONS }, (_, at) => (at === 777 ? null : "fill-pay"));
  await client.start("fill-payroll", { items }, { businessId: "fill-payroll" });
  await times(ORDERS, (at) => {
    const variables = at < FAILED_ORDERS ? {} : { acquirer: "fill-authorize" };
    return client.start("fill-order", variables, { businessId: `fill-order-${at}` });
  });
  await times(REVIEWS, () => client.start("fill-review"));
  await times(PARCELS, (at) =>
    client.start("fill-parcel", {}, { businessId: `fill-parcel-${at}`, ...startingAt("deliver") }),
  );
  const hasAllIterations = async () =>
    (await client.count("jobs", { type: "fill-pay" })) === ITERATIONS - 1;
  await until("the view has caught up", hasAllIterations, CATCH_UP_MS);
  await client.deploy({ "complete.bpmn": line(MARKER, "Fill complete", []) });
}

/** Fills a server, unless an earlier run has. */
export async function fill(client: RestClient): Promise<Filled> {
  const models = publicModels("fill-");
  if (models.length === 0) {
    console.warn("SKIPPED public models in the browser tests: ../shared/models is absent");
  }
  const has = async (processDefinitionId: string) =>
    (await client.count("process-definitions", { processDefinitionId })) > 0;
  if (!(await has(MARKER))) {
    if (await has("fill-parcel")) {
      throw new Error(`The fill of ${client.url} was interrupted. Restart it with no data.`);
    }
    const begin = performance.now();
    await create(client, models);
    console.log(`Filled ${client.url} in ${Math.round((performance.now() - begin) / 1_000)} s`);
  }
  const keyOf = async (businessId: string) => {
    const filter = { businessId, parentProcessInstanceKey: { $exists: false } };
    const key = (await client.search("process-instances", filter))[0]?.processInstanceKey;
    if (key === undefined)
      throw new Error(`${businessId} is gone. Restart ${client.url} with no data.`);
    return key;
  };
  return {
    multiInstance: await keyOf("fill-payroll"),
    failedOrder: await keyOf("fill-order-0"),
    publicInstances: await Promise.all(
      models.map(async ({ file, task }) => ({ file, task, key: await keyOf(`fill-${file}`) })),
    ),
  };
}
