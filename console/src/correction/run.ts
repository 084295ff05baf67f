/** Migrates instances, and moves their tokens back. These are two commands for each. */
import { post, Refusal } from "../api/client.ts";
import { findAll } from "../api/paging.ts";
import { doWithOne } from "../operations/actions.ts";
import type { Correction, Target } from "./candidates.ts";

/** Of the six connections that a browser opens to a host, this leaves some for the page. */
const CONCURRENCY = 3;

/** By instance key: why it failed, or null. Instances that were not reached are absent. */
export type Results = ReadonlyMap<string, string | null>;

const AGAIN = "Open this dialog again to see where it is now.";

/** A modification fails if a token is gone, but not if there is a new one. */
async function hasNewToken({ instance, rerun, watched }: Correction): Promise<boolean> {
  if (watched.length === 0) return false;
  const { processInstanceKey } = instance;
  const filter = { processInstanceKey, state: "ACTIVE", elementId: { $in: watched } };
  const items = await findAll("element-instances", filter);
  return items.some(
    (it) =>
      !rerun.canceled.some(
        (old) =>
          old.elementInstanceKey === it.elementInstanceKey ||
          (old.type === "MULTI_INSTANCE_BODY" && old.elementId === it.elementId),
      ),
  );
}

/** Returns why it left the instance alone, or null. */
async function correct(correction: Correction, target: Target): Promise<string | null> {
  if (await hasNewToken(correction)) return `not changed, because it has moved on. ${AGAIN}`;
  const { instance, rerun, mapping } = correction;
  const key = instance.processInstanceKey;
  const details = { target: target.definition.processDefinitionKey, mapping: mapping ?? [] };
  if (mapping) await doWithOne("migrate", key, details);
  try {
    await post(`/v2/process-instances/${key}/modification`, {
      activateInstructions: [{ elementId: target.start }],
      terminateInstructions: [
        ...rerun.canceled.map(({ elementInstanceKey }) => ({ elementInstanceKey })),
        ...rerun.joins.map((elementId) => ({ elementId })),
      ],
    });
    return null;
  } catch (error) {
    const isRejected = error instanceof Refusal && error.status < 500;
    const outcome = isRejected ? "not run again" : "it is unknown whether it ran again";
    const failure = error as Error;
    failure.message = `${mapping ? "migrated, but " : ""}${outcome}. ${AGAIN} The cause: ${failure.message}`;
    throw failure;
  }
}

/** Stops early when `stop` is aborted, the server is unreachable or the session has ended. */
export async function correctAll(
  corrections: readonly Correction[],
  target: Target,
  stop: AbortSignal,
  onProgress: (done: number) => void,
): Promise<Results> {
  const results = new Map<string, string | null>();
  const queue = corrections.toReversed();
  const work = async () => {
    for (let it = queue.pop(); it && !stop.aborted; it = queue.pop()) {
      const key = it.instance.processInstanceKey;
      try {
        results.set(key, await correct(it, target));
      } catch (error) {
        results.set(key, (error as Error).message.replace(/\b\d{16,}\b/g, "…"));
        if (!(error instanceof Refusal) || error.status === 401) queue.length = 0;
      }
      onProgress(results.size);
    }
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, work));
  return results;
}
