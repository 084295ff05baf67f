import { expect, it } from "vitest";
import { nextTask } from "./next.ts";

const tasks = (keys: string) => [...keys].map((userTaskKey) => ({ userTaskKey }));

it.each([
  ["the task below", "b", "abc", "nac", "c"],
  ["none that is somebody else's", "a", "axb", "xb", "b"],
  ["the first after the last", "c", "abc", "ab", "a"],
  ["the first after a task that was not listed", "z", "ab", "nab", "n"],
  ["not the same one, if it is still listed", "a", "a", "a", undefined],
])("opens %s", (_, done, before, after, expected) => {
  const next = nextTask(done, tasks(before), tasks(after), (it) => it.userTaskKey !== "x");
  expect(next?.userTaskKey).toBe(expected);
});
