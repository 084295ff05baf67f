import { expect, it } from "vitest";
import { Refusal } from "../api/client.ts";
import { completeUnchanged } from "./completion.ts";

/** Returns the precondition of each request. The server rejects one for each of `reasons`. */
async function requests(reads: Record<string, string>[], ...reasons: string[]) {
  const sent: (string | undefined)[] = [];
  await completeUnchanged({
    displayed: ["a", "missing"],
    read: async () => new Map(Object.entries(reads.shift() ?? {})),
    prepare: () => new Map([["b", "true"]]),
    send: async (_, expected) => {
      const reason = reasons[sent.push(expected) - 1];
      if (reason) throw new Refusal(409, "", reason);
    },
  });
  return sent;
}

const DIFFER = "these differ from expectedVariables: 'a'";

it("expects the displayed and the written variables, and reads them again after a change", async () => {
  expect(await requests([{ a: "1", other: "1" }, { a: "2" }], DIFFER)).toEqual([
    '{"a":1,"missing":null,"b":null}',
    '{"a":2,"missing":null,"b":null}',
  ]);
});

it("does not repeat a completion that failed for another reason", async () => {
  await expect(requests([{ a: "1" }, { a: "2" }], "a listener denied it")).rejects.toThrow(
    "denied",
  );
  await expect(requests([{ a: "1" }, { a: "1" }], DIFFER)).rejects.toThrow("differ");
});

it("completes during a rolling upgrade", async () => {
  const sent = await requests([{}, {}], "expectedVariables needs feature level 4");
  expect(sent[1]).toBeUndefined();
  expect(sent).toHaveLength(2);
});

it("leaves out a value that would exceed the request limit", async () => {
  const a = JSON.stringify("ü".repeat(2_000_000));
  expect(await requests([{ a }])).toEqual(['{"missing":null,"b":null}']);
});
