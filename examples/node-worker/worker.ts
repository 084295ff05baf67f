/** Job worker for the `payment` task of the tutorial's checkout process. */
import { setTimeout } from "node:timers/promises";
import { Camunda8 } from "@camunda8/sdk";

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

const client = new Camunda8({
  CAMUNDA_AUTH_STRATEGY: "NONE",
  // The scheme grpc:// selects plaintext.
  ZEEBE_GRPC_ADDRESS: process.env.ZEEBE_GRPC_ADDRESS ?? "grpc://localhost:26500",
}).getZeebeGrpcApiClient();

const worker = client.createWorker<Order>({
  taskType: "payment",
  timeout: 60_000,
  taskHandler: async (job) => {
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
  },
});

// Graceful shutdown: stop polling and wait for the running handlers.
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, async () => {
    // The worker goes first: a closing client drops the results of running jobs.
    await worker.close();
    await client.close();
    process.exit(0);
  });
}
