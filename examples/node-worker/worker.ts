/** Job worker for the `payment` task of the tutorial's checkout process. */
import { setTimeout } from "node:timers/promises";
import { Camunda8 } from "@camunda8/sdk";
import type { ZBWorkerTaskHandler } from "@camunda8/sdk/dist/zeebe/types.js";

type Order = { orderId: string; amount: number; currency: string };

class CardDeclinedError extends Error {}

/** Simulates a payment provider. A real one takes the order id as idempotency key. */
async function charge({ orderId, amount, currency }: Order): Promise<string> {
  console.log(`charging order ${orderId}`);
  await setTimeout(500);
  if (!["EUR", "USD"].includes(currency)) throw new Error(`unknown currency ${currency}`);
  if (amount > 1000) throw new CardDeclinedError("the amount exceeds the card's limit");
  return `R-${orderId}`;
}

// The client reads its TLS and OAuth settings from the environment.
const client = new Camunda8({
  // The scheme grpc:// selects plaintext.
  ZEEBE_GRPC_ADDRESS: process.env.ZEEBE_GRPC_ADDRESS ?? "grpc://localhost:26500",
}).getZeebeGrpcApiClient();

// The SDK loads a custom CA in the background. A worker created before that does not trust it.
if (process.env.CAMUNDA_CUSTOM_ROOT_CERT_PATH) await client.topology();

const handlePayment: ZBWorkerTaskHandler<Order> = async (job) => {
  let receipt: string;
  try {
    receipt = await charge(job.variables);
  } catch (error) {
    if (error instanceof CardDeclinedError) {
      // A business outcome: the boundary event in the model catches it.
      return job.error("CARD_DECLINED", error.message);
    }
    // A technical failure costs one retry. With none left, Skep raises an incident.
    const errorMessage = error instanceof Error ? error.message : String(error);
    return job.fail({ errorMessage, retries: job.retries - 1, retryBackOff: 1000 });
  }
  return job.complete({ receipt });
};

const timeout = 60_000;
const worker = client.createWorker({ taskType: "payment", timeout, taskHandler: handlePayment });

// The SDK does not reopen a stream that has ended, so the worker above keeps polling.
const streamedJobs = new Set<Promise<unknown>>();
const stream =
  process.env.ZEEBE_CLIENT_WORKER_STREAM_ENABLED === "true"
    ? await client.streamJobs<Order>({
        type: "payment",
        worker: "payment",
        timeout,
        tenantIds: [],
        taskHandler: (...args) => {
          const result = Promise.resolve(handlePayment(...args));
          streamedJobs.add(result);
          return result.finally(() => streamedJobs.delete(result));
        },
      })
    : undefined;

// Graceful shutdown: stop polling and wait for the running handlers.
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, async () => {
    // The worker goes first: a closing client drops the results of running jobs.
    stream?.close();
    await Promise.allSettled([worker.close(), ...streamedJobs]);
    await client.close();
    process.exit(0);
  });
}
