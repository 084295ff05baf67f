/** Geometry of a diagram's viewport, in diagram coordinates unless a name says pixels. */

export interface Size {
  width: number;
  height: number;
}

export interface Box extends Size {
  x: number;
  y: number;
}

/** Labels are drawn at 12 px. Below this scale they are smaller than 11 px. */
const READABLE_SCALE = 0.92;
/** Keeps elements clear of the edge, the controls and the watermark. */
export const PADDING_PX = 44;

export function union(boxes: readonly Box[]): Box {
  const x = Math.min(...boxes.map((it) => it.x));
  const y = Math.min(...boxes.map((it) => it.y));
  const width = Math.max(...boxes.map((it) => it.x + it.width)) - x;
  const height = Math.max(...boxes.map((it) => it.y + it.height)) - y;
  return { x, y, width, height };
}

export const contains = (outer: Box, inner: Box): boolean =>
  inner.x >= outer.x &&
  inner.y >= outer.y &&
  inner.x + inner.width <= outer.x + outer.width &&
  inner.y + inner.height <= outer.y + outer.height;

/** The scale at which the box fits, but at most its natural size. */
const scaleToFit = (box: Size, pixels: Size): number =>
  Math.min(
    1,
    Math.max(pixels.width / 2, pixels.width - 2 * Math.min(PADDING_PX, pixels.width / 24)) /
      box.width,
    Math.max(pixels.height / 2, pixels.height - 2 * PADDING_PX) / box.height,
  );

export function centered(box: Box, pixels: Size, scale = scaleToFit(box, pixels)): Box {
  const [width, height] = [pixels.width / scale, pixels.height / scale];
  return {
    x: box.x + (box.width - width) / 2,
    y: box.y + (box.height - height) / 2,
    width,
    height,
  };
}

/**
 * A view in which labels are readable: the whole diagram if that allows it, otherwise the first target and as many of
 * the others as fit beside it.
 */
export function readableView(diagram: Box, targets: readonly Box[], pixels: Size): Box {
  if (scaleToFit(diagram, pixels) >= READABLE_SCALE) return centered(diagram, pixels);
  let focus = targets[0] ?? { ...diagram, width: 1, height: 1 };
  for (const target of targets) {
    const both = union([focus, target]);
    if (scaleToFit(both, pixels) === 1) focus = both;
  }
  const view = centered(focus, pixels, 1);
  // A sub-process that is higher than the view has its label at the top.
  const top = focus.height > view.height ? focus.y - PADDING_PX : view.y;
  return {
    ...view,
    x: within(view.x, view.width, diagram.x, diagram.width),
    y: within(top, view.height, diagram.y, diagram.height),
  };
}

/** Below this scale on a desktop screen, a whole diagram shows no more than its outline. */
const OVERVIEW_SCALE = 0.45;
const DESKTOP = { width: 1_200, height: 400 };

/** The whole diagram, unless it is too large even for a desktop screen. */
export function openingView(diagram: Box, targets: readonly Box[], pixels: Size): Box {
  const screen = {
    width: Math.max(pixels.width, DESKTOP.width),
    height: Math.max(pixels.height, DESKTOP.height),
  };
  if (scaleToFit(diagram, screen) < OVERVIEW_SCALE) return readableView(diagram, targets, pixels);
  return centered(diagram, pixels);
}

/** Shifts a range so that it wastes no space beyond the diagram's edges. */
function within(start: number, length: number, diagramStart: number, diagramLength: number) {
  const [min, max] = [
    diagramStart - PADDING_PX,
    diagramStart + diagramLength + PADDING_PX - length,
  ];
  return min > max ? (min + max) / 2 : Math.min(max, Math.max(min, start));
}
