/** Scales of the chart and the heatmap. */

/** Light enough for the dark labels of a diagram, and ordered by lightness for those who cannot tell hues apart. */
const COLORS = ["#fff3c4", "#fddc8a", "#fbb55c", "#f68d4e", "#ea6450"];

/** The color of 0: the diagram's own. */
export const NO_HEAT = "#ffffff";

export interface Level {
  color: string;
  /** The largest value that has it. */
  upTo: number;
}

/** Equal intervals from 0 to `max`, with whole bounds. A small maximum has fewer, and always the strongest color. */
export function heatLevels(max: number): Level[] {
  return COLORS.map((color, at) => ({
    color,
    upTo: Math.floor((max * (at + 1)) / COLORS.length),
  })).filter(({ upTo }, at, all) => upTo > (all[at - 1]?.upTo ?? 0));
}

export const heatColor = (levels: readonly Level[], value: number): string =>
  levels.find((it) => value > 0 && value <= it.upTo)?.color ?? NO_HEAT;

/** A round top for an axis of counts. Half of it is a whole number too. */
export function axisTop(max: number): number {
  const unit = 10 ** Math.floor(Math.log10(Math.max(1, max / 2)));
  return 2 * unit * Math.max(1, Math.ceil(max / 2 / unit));
}
