/** Findings and selection on a diagram-js canvas, which BPMN and DMN share. */
import type { Canvas, Registry, Shape } from "../diagram/draw.ts";
import { centered } from "../diagram/viewport.ts";
import type { Finding } from "./modeler.ts";

export interface Injector {
  get<T>(service: string): T;
}

interface Overlays {
  add(element: Shape, type: string, overlay: object): void;
  remove(filter: { type: string }): void;
}

function drawn(diagram: Injector, ids: readonly string[]): Shape | undefined {
  const registry = diagram.get<Registry>("elementRegistry");
  return ids.map((id) => registry.get(id)).find((it) => it?.parent);
}

export function markDiagram(diagram: Injector, findings: readonly Finding[]): void {
  const overlays = diagram.get<Overlays>("overlays");
  overlays.remove({ type: "finding" });
  for (const [shape, own] of Map.groupBy(findings, (it) => drawn(diagram, it.ids))) {
    if (!shape) continue;
    const badge = document.createElement("span");
    const isError = own.some((it) => it.severity === "error");
    badge.className = `finding ${isError ? "error" : "warning"}`;
    badge.textContent = `${isError ? "✕" : "!"} ${own.length}`;
    badge.title = own.map((it) => it.message).join("\n");
    overlays.add(shape, "finding", { position: { top: -12, left: -10 }, html: badge });
  }
}

export function revealInDiagram(diagram: Injector, ids: readonly string[]): void {
  const shape = drawn(diagram, ids);
  if (shape)
    diagram
      .get<{ scrollToElement(it: Shape, padding: number): void }>("canvas")
      .scrollToElement(shape, PALETTE_PX + 40);
  diagram.get<{ select(it: Shape | null): void }>("selection").select(shape ?? null);
}

/** The width of the palette with its margins. */
const PALETTE_PX = 120;

/** Below this scale, a diagram shows no more than its outline. */
const SCALE_MIN = 0.4;

/** Fits the diagram beside the palette. A large one is shown from its left edge. */
export function frame(diagram: Injector): void {
  const canvas = diagram.get<Canvas>("canvas");
  const { inner } = canvas.viewbox();
  const size = canvas.getSize();
  const free = { ...size, width: size.width - PALETTE_PX };
  if (inner.width === 0 || free.width <= 0) return;
  const scale = Math.max(SCALE_MIN, free.width / centered(inner, free).width);
  const view = centered(inner, size, scale);
  canvas.viewbox({ ...view, x: inner.x - (PALETTE_PX + 20) / scale });
}

/** diagram-js caches the size of its canvas. Returns the function that stops observing. */
export function onResize(element: HTMLElement, resized: () => void): () => void {
  const observer = new ResizeObserver(resized);
  observer.observe(element);
  return () => observer.disconnect();
}
