import { expect, it } from "vitest";
import type { Incident } from "../api/types.ts";
import { groupsOf } from "./groups.ts";

it("groups by element and cause, whatever the identifiers in the message", () => {
  const incidents = [
    ["pay", "HTTP 503 for order 10001"],
    ["pay", "HTTP 404 for order 10002"],
    ["pay", "HTTP 503 for order 3f2b8c1e-0a4d-4e6f-9b7a-1c2d3e4f5a6b"],
    ["ship", "HTTP 503 for order 10001"],
  ].map(
    ([elementId, errorMessage], at) =>
      ({ elementId, errorMessage, processInstanceKey: String(at) }) as Incident,
  );
  expect(
    groupsOf(incidents).map((it) => [it.oldest.elementId, it.title, it.instances.size]),
  ).toEqual([
    ["pay", "HTTP 503 for order …", 2],
    ["pay", "HTTP 404 for order 10002", 1],
    ["ship", "HTTP 503 for order 10001", 1],
  ]);
});
