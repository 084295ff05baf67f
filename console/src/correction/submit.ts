/** Sends corrections as batch operations. The engine applies each correction atomically. */
import { post, Raw, Refusal } from "../api/client.ts";
import type { CreatedBatchOperation } from "../api/schema.ts";
import { type Correction, keyOf, withoutKeys } from "./examine.ts";
import type { Fix } from "./fix.ts";
import type { Plan } from "./plan.ts";
import { forEach } from "./pool.ts";
import { isStale } from "./preflight.ts";
import { asStale, bodyOf, itemOf, split } from "./request.ts";

export interface Planned {
  correction: Correction;
  plan: Plan;
}

/** A batch operation, with its items by instance key. */
export interface Submitted {
  key: string;
  items: ReadonlyMap<string, Planned>;
}

/** Receives an instance's outcome: why it is not corrected, or null. */
export type Report = (key: string, problem: string | null) => void;

/**
 * Yields each operation that it creates, and reports the instances that it leaves out. It sends no more after `stop`
 * or an error.
 */
export async function* submit(
  all: readonly Planned[],
  fix: Fix,
  stop: AbortSignal,
  report: Report,
): AsyncGenerator<Submitted> {
  const items = all.map((it) => {
    const key = keyOf(it.correction);
    return { ...it, key, item: itemOf(key, it.plan, fix.target.key) };
  });
  for (const request of split(items)) {
    const unreadable = new Set<string>();
    await forEach(request, stop, async (it) => {
      try {
        if (await isStale(it.plan)) it.item = asStale(it.item);
      } catch (error) {
        report(it.key, `not changed, because ${unchecked(error)}`);
        unreadable.add(it.key);
      }
    });
    if (stop.aborted) return;
    const valid = request.filter((it) => !unreadable.has(it.key));
    if (valid.length === 0) continue;
    let created: CreatedBatchOperation;
    try {
      created = await post("/console/api/corrections", new Raw(bodyOf(valid.map((it) => it.item))));
    } catch (error) {
      const isRejected = error instanceof Refusal && error.status < 500;
      if (!isRejected) for (const { key } of valid) report(key, UNCONFIRMED);
      if (!isRejected || error.status !== 413) throw error;
      for (const { key } of valid) report(key, "not changed, because its values exceed a request");
      continue;
    }
    yield { key: created.batchOperationKey, items: new Map(valid.map((it) => [it.key, it])) };
  }
}

const UNCONFIRMED = "the server has not confirmed the request, so look for it under Operations";

/** One deleted instance does not stop the others. */
function unchecked(error: unknown): string {
  if (!(error instanceof Refusal && error.status === 404)) throw error;
  return `it could not be read: ${withoutKeys(error.message)}`;
}
