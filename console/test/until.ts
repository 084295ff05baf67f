/** Polling for code that also runs outside a test, where `vi.waitFor` is not available. */
import { setTimeout } from "node:timers/promises";

const INTERVAL_MS = 50;

/** Only ends a run that hangs, so it is generous enough for a busy machine. */
const TIMEOUT_MS = 50_000;

/** Waits for a truthy result. An error counts as "not yet", and is the cause of a timeout. */
export async function until<T>(
  what: string,
  holds: () => Promise<T>,
  timeoutMs = TIMEOUT_MS,
): Promise<T> {
  const deadline = performance.now() + timeoutMs;
  let cause: unknown;
  do {
    try {
      const result = await holds();
      if (result) return result;
      cause = undefined;
    } catch (error) {
      cause = error;
    }
    await setTimeout(INTERVAL_MS);
  } while (performance.now() < deadline);
  throw new Error(`timed out waiting until ${what}`, { cause });
}
