/** Runs once before the browser tests: provides the shared server, and fills it. */
import type { TestProject } from "vitest/node";
import { type Filled, fill } from "./fill/fill.ts";
import { RestClient } from "./rest-client.ts";
import { ServerProcess } from "./server-process.ts";

declare module "vitest" {
  interface ProvidedContext {
    /** Null if the fill is skipped. */
    filled: Filled | null;
  }
}

export default async function setup(project: TestProject): Promise<() => Promise<void>> {
  const given = process.env.SKEP_REST_ADDRESS;
  const own = given ? undefined : await ServerProcess.start(["--virtual-time"]);
  const url = own?.url ?? String(given);
  const teardown = async () => own?.kill();
  // The workers of the test files start later, and inherit it.
  process.env.SKEP_REST_ADDRESS = url;
  const isSkipped = ["off", "login"].includes(process.env.SKEP_FILL ?? "");
  if (isSkipped)
    console.warn(`SKIPPED filling the test server: SKEP_FILL=${process.env.SKEP_FILL}`);
  try {
    project.provide("filled", isSkipped ? null : await fill(new RestClient(url)));
  } catch (error) {
    await teardown();
    throw error;
  }
  return teardown;
}
