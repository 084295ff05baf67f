import { describe, expect, it } from "vitest";
import { Scale } from "./timeline.ts";

describe("the timeline", () => {
  it("keeps a millisecond visible beside a day", () => {
    const scale = new Scale([0, 10, 86_400_010]);
    expect(scale.at(0)).toBe(0);
    expect(scale.at(10)).toBeGreaterThan(0.05);
    expect(scale.at(86_400_010)).toBe(1);
  });
});
