/** Assertions on a process instance that wait. */
import { inspect } from "node:util";
import { encode, TIMEOUT_MS, type Variables } from "./commands.js";

type Key = string | number | bigint;

/** A process instance key, a result with the key, or a process ID for its newest instance. */
export type Instance = Key | { readonly processInstanceKey: Key };

/** An open user task. It has all fields of the REST API. */
export interface UserTask {
  /** It has the brand of `@camunda8/orchestration-cluster-api`, so that client takes it as it is. */
  userTaskKey: string & { readonly __brand: "UserTaskKey" };
  elementId: string;
  name?: string | null;
  assignee?: string | null;
  candidateGroups: string[];
  candidateUsers: string[];
  [field: string]: unknown;
}

/** Await it, or chain the next assertion to it. */
export type PendingAssert = Promise<void> & InstanceAssert;

/** Each waits until its condition holds, or rejects with an AssertionError with the instance. */
export interface InstanceAssert {
  /** The instance has completed. */
  isCompleted(): PendingAssert;
  /** These elements are active at the same time. Others may be too. */
  hasActiveElements(...elementIds: string[]): PendingAssert;
  /** These elements have completed, in any order. */
  hasCompletedElements(...elementIds: string[]): PendingAssert;
  /** These process variables have these values. There may be others. */
  hasVariables(variables: Variables): PendingAssert;
  /** The instance, or one that it called, has an open incident. */
  hasIncident(): PendingAssert;
  /** It has none once the engine and the job workers are idle. */
  hasNoIncident(): PendingAssert;
  /** This user task is open. Resolves to it. */
  hasOpenUserTask(elementId: string): Promise<UserTask>;
}

type Run = (args: readonly string[], stdin: string, waitMs: number) => Promise<string>;

function identify(instance: Instance): string {
  const key = typeof instance === "object" ? instance?.processInstanceKey : instance;
  if (typeof key === "string" || typeof key === "bigint" || Number.isSafeInteger(key)) {
    return String(key);
  }
  const expected = "a process instance key, a process ID, or a result with the key";
  throw new TypeError(`instance is ${expected}, not ${inspect(instance)}`);
}

function repeat(option: string, ids: string[]): string[] {
  if (ids.length === 0 || ids.some((id) => typeof id !== "string")) {
    throw new TypeError(`expected element IDs as arguments, not ${inspect(ids)}`);
  }
  return ids.map((id) => `${option}=${id}`);
}

export function instanceAssert(run: Run, instance: Instance, timeout: number): InstanceAssert {
  if (!Number.isFinite(timeout) || timeout < 0) {
    throw new TypeError(`timeout is a number of milliseconds, not ${inspect(timeout)}`);
  }
  const waitMs = Math.round(timeout);
  const target = [`--timeout=${waitMs}ms`, "--", identify(instance)];
  // The last check may still wait for the job workers.
  const check = (options: string[], stdin = "") =>
    run(["await", ...options, ...target], stdin, waitMs + TIMEOUT_MS);

  function after(previous?: Promise<void>): InstanceAssert {
    function chain(options: string[], stdin?: string): PendingAssert {
      const pending = (async () => {
        await previous;
        await check(options, stdin);
      })();
      return Object.assign(pending, after(pending));
    }
    return {
      isCompleted: () => chain(["--completed"]),
      hasActiveElements: (...ids) => chain(repeat("--active", ids)),
      hasCompletedElements: (...ids) => chain(repeat("--passed", ids)),
      hasVariables: (variables) => chain(["--variables=-"], encode(variables, true)),
      hasIncident: () => chain(["--incident"]),
      hasNoIncident: () => chain(["--no-incident"]),
      async hasOpenUserTask(id) {
        const condition = repeat("--user-task", [id]);
        // Only the table format prints the instance of a failure, and only JSON has the task.
        await chain(condition);
        return JSON.parse(await check([...condition, "--output=json"])).userTask;
      },
    };
  }
  return after();
}
