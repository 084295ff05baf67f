import { expect, it } from "vitest";
import { adviceFor, type Connector } from "./unserved.ts";

const at = (elementId: string, type: string, isServed = false): Connector => ({
  elementId,
  type,
  direction: "OUTBOUND",
  isServed,
  advice: `Serve ${type}.`,
});

it("advises once per unserved type, at the given elements", () => {
  const all = [at("a", "mail"), at("b", "mail"), at("c", "http", true), at("d", "chat")];
  expect(adviceFor(all)).toEqual(["Serve mail.", "Serve chat."]);
  expect(adviceFor(all, new Set(["b", "c"]))).toEqual(["Serve mail."]);
  expect(adviceFor(all, new Set())).toEqual([]);
});
