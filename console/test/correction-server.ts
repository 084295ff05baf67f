/** A server with variable history, to which the correction's own code talks without a browser. */
import { afterAll, beforeAll, vi } from "vitest";
import { findCandidates } from "../src/correction/candidates.ts";
import type { Correction } from "../src/correction/examine.ts";
import { type Fix, loadFix } from "../src/correction/fix.ts";
import { follow } from "../src/correction/follow.ts";
import type { Policy } from "../src/correction/plan.ts";
import { type Report, submit } from "../src/correction/submit.ts";
import { latestProcess } from "../src/processes/latest.ts";
import { RestClient } from "./rest-client.ts";
import { ServerProcess } from "./server-process.ts";

const NEVER = new AbortController().signal;

/** Registers the hooks of a test file. The client is available in its tests. */
export function correctionServer(recorded: string): () => RestClient {
  let server: ServerProcess;
  beforeAll(async () => {
    server = await ServerProcess.start(["--variable-history", recorded]);
    const send = fetch;
    vi.stubGlobal("fetch", (url: string, init: RequestInit) =>
      send(new URL(url, server.url), init),
    );
  });
  afterAll(async () => {
    vi.unstubAllGlobals();
    await server?.kill();
  });
  return () => new RestClient(server.url);
}

/** What the dialog finds for an element that was wrong in this version. */
export async function examineAll(process: string, element: string, version = 1) {
  const definition = await latestProcess(process, undefined);
  if (!definition) throw new Error(`${process} is not deployed`);
  const fix = await loadFix({ process, version, element, name: element }, definition, element);
  return { fix, ...(await findCandidates(fix, { signal: NEVER })) };
}

/** What the dialog does on acceptance. Returns each instance's outcome: why it is not corrected, or null. */
export async function correctAll(corrections: readonly Correction[], fix: Fix, policy: Policy) {
  const planned = corrections.map((correction) => {
    const plan = correction.plans[policy];
    if (typeof plan === "string") throw new Error(`no plan: ${plan}`);
    return { correction, plan };
  });
  const results = new Map<string, string | null>();
  const report: Report = (key, problem) => results.set(key, problem);
  for await (const it of submit(planned, fix, NEVER, report)) await follow(it, fix, NEVER, report);
  return corrections.map((it) => results.get(it.instance.processInstanceKey));
}
