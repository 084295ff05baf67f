/** Completes a task only while its variables are those that the user saw. */
import { Refusal } from "../api/client.ts";
import type { Values } from "../conflicts/resolver.ts";
import { isSameJson, object } from "../json.ts";

/** Leaves room in a request of 4 MB. */
const REQUEST_BYTES_MAX = 3_900_000;
/** Attempts while only values change that are not displayed. */
const ATTEMPTS_MAX = 3;

export interface Completion {
  /** The names of the variables that the page displays, wholly or in part. */
  displayed: readonly string[];
  read: () => Promise<Values>;
  /** The variables to write. Throws if the user has to look again. */
  prepare: (current: Values) => Values;
  /** Both are JSON objects. */
  send: (variables: string, expected: string | undefined) => Promise<void>;
}

const bytes = (text: string): number => new Blob([text]).size;

/** The values for the server to compare: the smallest first, as far as the request has room. */
function expectation(names: Iterable<string>, current: Values, room: number): Values {
  const values = [...new Set(names)].map((it) => [it, current.get(it) ?? "null"] as const);
  let left = room;
  return new Map(
    values
      .sort(([, one], [, other]) => one.length - other.length)
      .filter((member) => {
        left -= bytes(object([member]));
        return left >= 0;
      }),
  );
}

export async function completeUnchanged(completion: Completion): Promise<void> {
  const { displayed, read, prepare, send } = completion;
  let current = await read();
  let isSupported = true;
  for (let attempt = 1; ; attempt += 1) {
    const written = prepare(current);
    const variables = object(written);
    const room = REQUEST_BYTES_MAX - bytes(variables);
    const expected = expectation([...displayed, ...written.keys()], current, room);
    try {
      return await send(variables, isSupported ? object(expected) : undefined);
    } catch (error) {
      if (!(error instanceof Refusal) || error.status !== 409 || attempt === ATTEMPTS_MAX)
        throw error;
      // During a rolling upgrade, only the comparison in `prepare` is left.
      isSupported &&= !error.message.includes("expectedVariables needs feature level");
      if (isSupported && !error.message.includes("differ from expectedVariables")) throw error;
      current = await read();
      const isSame = [...expected].every(([it, json]) =>
        isSameJson(current.get(it) ?? "null", json),
      );
      if (isSupported && isSame) throw error;
    }
  }
}
