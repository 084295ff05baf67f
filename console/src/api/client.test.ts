import { afterEach, expect, it, vi } from "vitest";
import { call, gate, get } from "./client.ts";
import { readChanges } from "./live.ts";

afterEach(() => {
  gate.open();
  vi.unstubAllGlobals();
});

it("holds requests back after a 401, except those of the session", async () => {
  const sent: string[] = [];
  vi.stubGlobal("fetch", async (path: string, { headers }: RequestInit) => {
    expect(headers).toHaveProperty("x-requested-with", "fetch");
    sent.push(path);
    return new Response("{}", { status: path === "/first" ? 401 : 200 });
  });
  await expect(get("/first")).rejects.toMatchObject({ status: 401 });
  const held = get("/held");
  await call("POST", "/login", { isSessionRequest: true });
  expect(sent).toEqual(["/first", "/login"]);
  gate.open();
  await held;
  expect(sent).toEqual(["/first", "/login", "/held"]);
});

it("reads change events that span chunks, and ignores heartbeats", async () => {
  const chunks = [":\n\n", "event: cha", "nge\ndata: {}\n", "\n", ":\n\n"];
  const body = new ReadableStream({
    start(controller) {
      for (const chunk of chunks) controller.enqueue(new TextEncoder().encode(chunk));
      controller.close();
    },
  });
  const changed = vi.fn();
  await readChanges(new Response(body), changed);
  expect(changed).toHaveBeenCalledTimes(1);
});
