import { expect, it } from "vitest";
import { contains, openingView, readableView } from "./viewport.ts";

const pixels = { width: 1_200, height: 400 };
const large = { x: 0, y: 0, width: 5_000, height: 2_000 };
const taskAt = (x: number, y: number) => ({ x, y, width: 100, height: 80 });

it("shows a small diagram whole, and does not enlarge it", () => {
  const small = { x: 0, y: 0, width: 600, height: 80 };
  const view = readableView(small, [taskAt(500, 0)], pixels);
  expect(view).toEqual({ x: -300, y: -160, ...pixels });
});

it("shows the first target and those that fit beside it, at natural size", () => {
  const targets = [taskAt(3_000, 1_000), taskAt(100, 100), taskAt(3_900, 1_100)];
  const view = readableView(large, targets, pixels);
  expect(view).toMatchObject(pixels);
  expect(targets.map((it) => contains(view, it))).toEqual([true, false, true]);
});

it("shows the top of a target that is higher than the view", () => {
  const view = readableView(large, [{ x: 2_000, y: 500, width: 600, height: 1_000 }], pixels);
  expect(contains(view, taskAt(2_250, 500))).toBe(true);
});

it("opens a diagram whole, on a phone too, unless only its outline would show", () => {
  const wide = { x: 0, y: 0, width: 2_000, height: 500 };
  const target = taskAt(1_800, 100);
  for (const screen of [pixels, { width: 360, height: 300 }]) {
    expect(contains(openingView(wide, [target], screen), wide)).toBe(true);
    expect(openingView(large, [target], screen)).toEqual(readableView(large, [target], screen));
  }
});
