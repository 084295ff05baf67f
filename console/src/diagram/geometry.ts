/** Layout facts from a BPMN file's diagram interchange, known before the viewer has loaded. */

const tags = (xml: string, name: string): string[] =>
  xml.match(new RegExp(`<(?:[\\w.-]+:)?(?:${name})\\s[^>]*>`, "g")) ?? [];

const attribute = (tag: string, name: string): string | undefined =>
  new RegExp(`\\s${name}\\s*=\\s*["']([^"']*)`).exec(tag)?.[1];

/** The height of the tallest plane; 0 without a diagram. */
export function contentHeight(xml: string): number {
  const heights = xml.split(/<(?:[\w.-]+:)?BPMNPlane\s/).map((plane) => {
    let [top, bottom] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];
    for (const tag of tags(plane, "Bounds|waypoint")) {
      const y = Number(attribute(tag, "y")) || 0;
      top = Math.min(top, y);
      bottom = Math.max(bottom, y + (Number(attribute(tag, "height")) || 0));
    }
    return bottom - top;
  });
  return Math.max(0, ...heights);
}
