/**
 * Numbers at the elements of a diagram. Making one costs a browser a hundred times more than changing its text, so each
 * is made once.
 */
import { count } from "../format.ts";

export interface ElementBadge {
  /** Without those that have incidents. */
  active: number;
  incidents: number;
  /** Tokens that a planned modification adds and removes. */
  added?: number;
  removed?: number;
}

const PARTS = [
  { field: "active", style: "active", prefix: "", title: "active" },
  { field: "incidents", style: "incident", prefix: "⚠ ", title: "with incidents" },
  { field: "removed", style: "removed", prefix: "−", title: "to be canceled" },
  { field: "added", style: "added", prefix: "+", title: "to be added" },
] as const;

/** A badge stays readable in an overview. */
const SCALE_MIN = 0.85;

interface Overlays {
  add(element: string, overlay: { position: object; scale: object; html: HTMLElement }): string;
}

export class Badges {
  readonly #made = new Map<string, HTMLElement>();

  constructor(
    private readonly overlays: Overlays,
    private readonly has: (element: string) => boolean,
  ) {}

  show(badges: ReadonlyMap<string, ElementBadge>): void {
    for (const element of badges.keys()) {
      if (!this.#made.has(element) && this.has(element)) this.#make(element);
    }
    for (const [element, box] of this.#made) {
      PARTS.forEach(({ field, prefix, title }, at) => {
        const [part, number] = [box.children[at] as HTMLElement, badges.get(element)?.[field] ?? 0];
        const text = prefix + count(number);
        part.hidden = number <= 0;
        if (part.textContent !== text) part.textContent = text;
        part.title = `${count(number)} ${title}`;
      });
    }
  }

  #make(element: string): void {
    const box = document.createElement("div");
    box.className = "badge";
    for (const { style } of PARTS)
      box.appendChild(document.createElement("span")).className = style;
    this.overlays.add(element, {
      position: { bottom: 12, left: -8 },
      scale: { min: SCALE_MIN },
      html: box,
    });
    this.#made.set(element, box);
  }
}
