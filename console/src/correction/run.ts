/**
 * Applies corrections. The requests for one instance are ordered so that it is valid after each: the migration, the
 * values, and then one modification that restores variables and moves tokens. The next examination finds what is left.
 */
import { call, post, Raw, Refusal } from "../api/client.ts";
import { object } from "../json.ts";
import { doWithOne } from "../operations/actions.ts";
import { type Correction, ENDED, examine, replayUnit, withoutKeys } from "./examine.ts";
import type { Fix } from "./fix.ts";
import { isAffected, type Plan, type Policy, type Write } from "./plan.ts";
import { forEach } from "./pool.ts";

/** By instance key: why it failed, or null. Instances that were not reached are absent. */
export type Results = ReadonlyMap<string, string | null>;

const AGAIN = "Open this dialog again to see what is left.";

const documentOf = (writes: readonly Write[]): string =>
  object(writes.map(({ name, after = "null" }) => [name, after]));

/** The requests of a plan, in order. */
export function requestsOf({ migrations, writes, rerun }: Plan, fix: Fix) {
  const requests: (() => Promise<unknown>)[] = migrations.map(
    ({ processInstanceKey, mapping }) =>
      () =>
        doWithOne("migrate", processInstanceKey, { target: fix.target.key, mapping }),
  );
  const separate = writes.filter((it) => it.scopeId === undefined);
  for (const [key, all] of Map.groupBy(separate, (it) => it.scopeKey)) {
    const body = new Raw(`{"local":true,"variables":${documentOf(all)}}`);
    requests.push(() => call("PUT", `/v2/element-instances/${key}/variables`, { body }));
  }
  if (!rerun) return requests;
  const instructions = [...Map.groupBy(writes, (it) => it.scopeId)].flatMap(([id, all]) =>
    id === undefined ? [] : `{"scopeId":${JSON.stringify(id)},"variables":${documentOf(all)}}`,
  );
  const activation = object([
    ["elementId", JSON.stringify(rerun.elementId)],
    ["ancestorElementInstanceKey", JSON.stringify(rerun.ancestorKey)],
    ["variableInstructions", `[${instructions}]`],
  ]);
  const body = object([
    ["activateInstructions", `[${activation}]`],
    ["terminateInstructions", JSON.stringify(rerun.terminate)],
  ]);
  const path = `/v2/process-instances/${rerun.processInstanceKey}/modification`;
  return [...requests, () => post(path, new Raw(body))];
}

/** Returns why the instance is not corrected, or null. */
async function correct(shown: Correction, fix: Fix, policy: Policy): Promise<string | null> {
  const plan = shown.plans[policy];
  if (typeof plan === "string") return plan;
  // Setting a variable has no precondition, so the history is checked directly before and after.
  const now = await examine(shown, fix);
  const summary = (it?: Correction) => JSON.stringify([it?.plans[policy], it?.caveats]);
  if (summary(now) !== summary(shown)) return `not changed, because it has moved on. ${AGAIN}`;
  for (const [at, send] of requestsOf(plan, fix).entries()) {
    await send().catch((error: Error) => {
      const isRejected = error instanceof Refusal && error.status < 500;
      const state = at > 0 ? "only partly corrected" : "not changed";
      error.message = `${isRejected ? state : "its outcome is unknown"}. ${AGAIN} The cause: ${error.message}`;
      throw error;
    });
  }
  const problem = await verify(shown, plan, fix).catch(
    (error: Error) => `changed, but could not be checked: ${error.message}`,
  );
  return problem && `${problem}. ${AGAIN}`;
}

async function verify(shown: Correction, plan: Plan, fix: Fix): Promise<string | null> {
  const after = await replayUnit(shown, fix);
  if (typeof after === "string") {
    // A modification is atomic. It may let the instance end, and a plain restart needs no history.
    const isDone = plan.rerun && (after === ENDED || plan.isRestart);
    return isDone ? null : `changed, but could not be checked: ${after}`;
  }
  const raced = after.dependents.find(
    (it) =>
      it.start <= after.runs.correctedAt && !it.isSuperseded && !shown.dependents.includes(it.key),
  );
  if (raced)
    return `changed, but "${raced.node.name}" ran meanwhile, and may have used an old value`;
  // The result of a repeated step may be unknown again.
  const uses = after.uses.filter((it) => it.kind !== "unknown");
  return isAffected({ ...after, uses }) ? "changed, but still differs from the fixed model" : null;
}

/** Stops early when `stop` is aborted, the server is unreachable or the session has ended. */
export async function correctAll(
  corrections: readonly Correction[],
  fix: Fix,
  policy: Policy,
  stop: AbortSignal,
  onProgress?: (done: number) => void,
): Promise<Results> {
  const results = new Map<string, string | null>();
  const failure = new AbortController();
  await forEach(corrections, AbortSignal.any([stop, failure.signal]), async (it) => {
    const key = it.instance.processInstanceKey;
    try {
      results.set(key, await correct(it, fix, policy));
    } catch (error) {
      results.set(key, withoutKeys((error as Error).message));
      if (!(error instanceof Refusal) || error.status === 401) failure.abort();
    }
    onProgress?.(results.size);
  });
  return results;
}
