/** A day in the shop of `skep demo`, on a pinned clock, so that every run shows the same keys and times. */
import type { Job, RestClient } from "../rest-client.ts";
import { model } from "../server.ts";
import { until } from "../until.ts";

const [SECOND, MINUTE, HOUR] = [1_000, 60_000, 3_600_000];

const OPENING = Date.parse("2026-03-10T06:00:00Z");

/** Orders per hour. A new version of the process is deployed after half of them. */
const ORDERS = [2, 4, 7, 9, 6, 8, 5, 7];

/** What the shots can show. */
export interface Demo {
  /** The time at which the clock stands. */
  now: number;
  /** An order whose called payment has an incident. */
  order: string;
  /** The tutorial's instance, with an unknown currency. */
  checkout: string;
  task: string;
  decision: string;
  operation: string;
}

class Shop {
  now = OPENING;
  private number = 4_660;

  constructor(private readonly client: RestClient) {}

  async advance(ms: number): Promise<void> {
    this.now += ms;
    await this.client.request("PUT", "/v2/clock", { timestamp: this.now });
  }

  /** Handles the jobs of a type, one every `ms`. */
  async work(type: string, ms: number, handle: (job: Job, number: number) => Promise<unknown>) {
    for (const job of await this.client.activate(type)) {
      await this.advance(ms);
      await handle(job, Number(job.variables.number));
    }
  }

  /** Takes orders as far as they get. `trouble` is a fault that stops them, as in `skep demo`. */
  async sell(count: number, trouble?: "stock" | "card" | "parcel"): Promise<string> {
    const { client } = this;
    let last = "";
    for (let left = count; left > 0; left -= 1) {
      const number = ++this.number;
      const [orderId, total] = [`web-${number}`, 20 + ((number * 37) % 180)];
      await this.advance(7 * SECOND);
      const started = await client.start(
        "order",
        { orderId, number, total },
        { businessId: orderId },
      );
      last = started.processInstanceKey;
    }
    await this.work("check-stock", 400, (job, number) =>
      client.complete(job, trouble === "stock" ? {} : { inStock: !!trouble || number % 11 > 0 }),
    );
    await this.work("charge-card", 300, (job, number) =>
      trouble === "card"
        ? client.fail(job, "HTTP 503 from payment service")
        : client.complete(job, {
            charged: !!trouble || number % 13 > 0,
            receipt: `card-${number}`,
          }),
    );
    await this.work("pack-goods", 200, (job) => client.complete(job));
    await this.advance(5 * SECOND);
    await this.work("remind-warehouse", 100, (job) => client.complete(job));
    await this.work("tell-customer", 100, (job) => client.complete(job));
    await this.advance(SECOND);
    const shipped: unknown[] = [];
    await this.work("ship-parcel", 2 * SECOND, (job, number) => {
      shipped.push(job.variables.orderId);
      return client.complete(job, { trackingId: `parcel-${number}` });
    });
    for (const correlationKey of trouble === "parcel" ? [] : shipped) {
      await this.advance(3 * MINUTE);
      const message = { name: "parcel-delivered", correlationKey };
      await client.request("POST", "/v2/messages/correlation", message);
    }
    return last;
  }
}

async function refunds(client: RestClient, shop: Shop): Promise<void> {
  const reasons = ["Arrived damaged", "Wrong size", "Delivered too late", "Ordered twice"];
  const customers = ["Ada Okafor", "Ben Ali", "Zoë Müller", "Kim Lee"];
  for (const [at, reason] of reasons.entries()) {
    const orderId = `web-${4_662 + 3 * at}`;
    await shop.advance(MINUTE);
    await client.start(
      "refund",
      { customer: customers[at], amount: 49.9 + 35 * at, reason },
      { businessId: orderId },
    );
  }
}

export async function runDemo(client: RestClient): Promise<Demo> {
  const shop = new Shop(client);
  const first = async (list: string, field: string, filter: object = {}) => {
    const key = (await client.search(list, filter))[0]?.[field];
    if (key === undefined) throw new Error(`the demo has no ${list}`);
    return key;
  };
  await shop.advance(0);
  const orderModel = model("order/order-process.bpmn");
  await client.deploy({
    "order-process.bpmn": orderModel,
    "order-decisions.dmn": model("order/order-decisions.dmn"),
    "payment.bpmn": model("order/payment.bpmn"),
    "checkout.bpmn": model("order/checkout.bpmn"),
    "refund.bpmn": model("refund/refund.bpmn"),
    "refund.form": model("refund/refund.form"),
  });
  await shop.sell(2, "parcel");
  for (const [hour, count] of ORDERS.entries()) {
    if (hour === ORDERS.length / 2) {
      await client.deploy({ "order-process.bpmn": orderModel.replace("PT3S", "PT10S") });
    }
    await shop.sell(count);
    await shop.advance(OPENING + (hour + 1) * HOUR - shop.now);
  }
  await refunds(client, shop);
  await shop.sell(4, "parcel");
  await shop.sell(3, "stock");
  const order = await shop.sell(5, "card");
  const checkout = await client.start("checkout", { orderId: "A-3", amount: 30, currency: "EURO" });
  await shop.work("payment", SECOND, (job) => client.fail(job, 'unknown currency "EURO"'));
  const { batchOperationKey } = await client.request<{ batchOperationKey: string }>(
    "POST",
    "/v2/process-instances/cancellation",
    { filter: { processDefinitionId: "order", processDefinitionVersion: 1, state: "ACTIVE" } },
  );
  await until("the batch operation has completed", () =>
    client.count("batch-operations", { state: "COMPLETED" }),
  );
  await shop.advance(4 * MINUTE);
  return {
    now: shop.now,
    order,
    checkout: checkout.processInstanceKey,
    task: await first("user-tasks", "userTaskKey"),
    decision: await first("decision-instances", "decisionEvaluationInstanceKey", {
      processInstanceKey: order,
      decisionDefinitionId: "price",
    }),
    operation: batchOperationKey,
  };
}
