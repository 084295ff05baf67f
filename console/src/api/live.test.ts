import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { paced } from "./live.ts";

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

it("asks at once, then once for all that changed in a pause", () => {
  const ask = vi.fn();
  const { call } = paced(ask, 1_000);
  for (let change = 0; change < 20; change += 1) call();
  expect(ask).toHaveBeenCalledTimes(1);
  vi.advanceTimersByTime(1_000);
  expect(ask).toHaveBeenCalledTimes(2);
  vi.advanceTimersByTime(10_000);
  expect(ask).toHaveBeenCalledTimes(2);
  call();
  expect(ask).toHaveBeenCalledTimes(3);
});

it("lets a slow request finish before it starts the next", async () => {
  let resolve = () => {};
  const promise = new Promise<void>((done) => {
    resolve = done;
  });
  const ask = vi.fn(() => promise);
  const { call } = paced(ask, 1_000);
  call();
  call();
  await vi.advanceTimersByTimeAsync(5_000);
  expect(ask).toHaveBeenCalledTimes(1);
  resolve();
  await vi.advanceTimersByTimeAsync(1_000);
  expect(ask).toHaveBeenCalledTimes(2);
});
