/** Finds out, in an `afterEach` hook, whether the test has failed. */
import { subscribe } from "node:diagnostics_channel";

export interface FailedTest {
  name: string;
  /** The messages of its errors. */
  message: string;
}

/** The parts of the runners' objects that this module reads. */
interface VitestTask {
  name?: string;
  type?: string;
  fails?: boolean;
  result?: { state?: string; errors?: unknown[] };
}
interface Context {
  name?: string;
  passed?: boolean;
  error?: unknown;
  task?: VitestTask;
}
interface Globals {
  __vitest_worker__?: { current?: VitestTask };
  [jestState: symbol]: { currentlyRunningTest?: { name?: string; errors?: unknown[] } } | undefined;
}

function failed(name: unknown, errors: unknown): FailedTest {
  const messages = [errors].flat(2).map((error) => Object(error).message);
  return { name: String(name), message: messages.join("\n") };
}

// node:test publishes a test's error before its `afterEach` hooks, and its end after them.
let ofNodeTest: FailedTest | undefined;
subscribe("tracing:node.test:error", (event) => {
  const { name, error } = event as Context;
  ofNodeTest = failed(name, error);
});
for (const event of ["start", "end"]) {
  subscribe(`tracing:node.test:${event}`, () => {
    ofNodeTest = undefined;
  });
}

function ofVitest(task?: VitestTask): FailedTest | undefined {
  if (task?.type !== "test" || task.result?.state !== "fail" || task.fails) return undefined;
  return failed(task.name, task.result.errors);
}

function ofJest(globals: Globals): FailedTest | undefined {
  const symbols = Object.getOwnPropertySymbols(globals);
  const state = symbols.find((it) => it.description === "JEST_STATE_SYMBOL");
  const test = state && globals[state]?.currentlyRunningTest;
  return test?.errors?.length ? failed(test.name, test.errors) : undefined;
}

/**
 * The current test, if it has failed. Without a context, Jest and Vitest have no API for that, so
 * this reads their global state. If a version changes that state, only the report is lost.
 */
export function failedTest(argument: unknown): FailedTest | undefined {
  const context = Object(argument) as Context;
  if (typeof context.passed === "boolean") {
    return context.error && !context.passed ? failed(context.name, context.error) : undefined;
  }
  if (context.task) return ofVitest(context.task);
  const globals = globalThis as unknown as Globals;
  return ofNodeTest ?? ofVitest(globals.__vitest_worker__?.current) ?? ofJest(globals);
}
