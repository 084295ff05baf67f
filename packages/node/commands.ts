/** Runs `skep test`, which has the logic of the test kit. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { inspect } from "node:util";
import { binary } from "./binary.js";

/** For the start and for each request. Generous, because CI machines stall. */
export const TIMEOUT_MS = 60_000;

/** The longest delay of a timer in Node. */
const TIMER_MAX_MS = 2 ** 31 - 1;

/** The exit status of `skep test await` for conditions that do not hold. */
export const UNMET = 8;

/** Process variables, as `JSON.stringify` writes them. */
export type Variables = object;

/** JSON would turn NaN into null and drop `undefined`. With `isExact`, a dropped member is an error too. */
export function encode(variables: Variables, isExact = false): string {
  // Unlike `instanceof`, this also works across Jest's contexts.
  if (Object.prototype.toString.call(variables) !== "[object Object]") {
    throw new TypeError(
      `variables is an object, such as { paid: true }, not ${inspect(variables)}`,
    );
  }
  return JSON.stringify(variables, (name, value: unknown) => {
    const isDropped = ["undefined", "function", "symbol"].includes(typeof value);
    if (typeof value === "number" ? !Number.isFinite(value) : isExact && isDropped) {
      throw new TypeError(`"${name}" is ${inspect(value)}, which JSON does not have`);
    }
    return value;
  });
}

/** `skep test` for one server. It inherits no variable, so none can redirect it. */
export class Commands {
  constructor(private readonly env: Record<string, string>) {}

  start(args: readonly string[], stdin: string, timeout?: number): ChildProcessWithoutNullStreams {
    // Ctrl-C in a debugger must not reach a mock.
    const options = { env: this.env, detached: true, timeout, killSignal: "SIGKILL" } as const;
    const child = spawn(binary(), ["test", ...args], options);
    // A command that ends without reading its input says why on stderr.
    child.stdin.on("error", () => {}).end(stdin);
    return child;
  }

  /** Runs a command that itself waits for up to `waitMs`. */
  async run(args: readonly string[], stdin = "", waitMs = 0) {
    const timeout = Math.min(waitMs + TIMEOUT_MS, TIMER_MAX_MS);
    const child = this.start(args, stdin, timeout);
    const [stdout, stderr] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, "close"),
    ]);
    if (child.killed) {
      throw new Error(`\`skep test ${args[0]}\` did not end within ${timeout / 1000} s`);
    }
    return { status: child.exitCode, stdout: stdout.trimEnd(), stderr: stderr.trimEnd() };
  }
}
