/** Sets up bpmn.io's viewer, which is loaded with the first diagram. */
import { Badges } from "./badges.ts";
import { Camera } from "./camera.ts";
import { chooseLayout, type Layout } from "./choose-layout.ts";
import {
  contentOf,
  type Definitions,
  type DiagramDi,
  figuresOf,
  processOf,
} from "./definitions.ts";
import type { Box, Size } from "./viewport.ts";

interface ModelElement {
  $parent?: ModelElement;
}

export interface Shape extends Box {
  id: string;
  type: string;
  /** Absent for the root of a plane. */
  parent?: Shape;
  collapsed?: boolean;
  label?: Shape;
  labelTarget?: Shape;
  waypoints?: { x: number; y: number }[];
  businessObject: ModelElement;
}

export interface Canvas {
  viewbox(box?: Box): Box & { scale: number; inner: Box };
  scroll(delta: { dx: number; dy: number }): void;
  getSize(): Size;
  resized(): void;
  findRoot(element: Shape): Shape | undefined;
  getRootElement(): Shape;
  setRootElement(root: Shape): void;
  addMarker(element: string, marker: string): void;
  removeMarker(element: string, marker: string): void;
}

export interface Registry {
  get(id: string): Shape | undefined;
  filter(test: (element: Shape) => boolean): Shape[];
}

export interface Drawn {
  canvas: Canvas;
  camera: Camera;
  badges: Badges;
  layout: Layout;
  /** The height of a generated layout. That of a file is known before it is drawn. */
  generatedHeight: number | undefined;
  /** The names of the flow nodes and sequence flows of the process that are not drawn. */
  missing: string[];
  has: (element: string) => boolean;
  destroy: () => void;
}

/** Runs after the viewer's own listeners, which have the priority 1000. */
const AFTER_VIEWER = 100;

export async function draw(
  place: HTMLDivElement | null,
  xml: string,
  {
    process: processId,
    prefersGenerated,
  }: { process: string | undefined; prefersGenerated: boolean },
  onClick: (element: string | undefined) => void,
): Promise<Drawn> {
  const { BpmnModdle, Viewer } = await import("./diagram-viewer.ts");
  const parsed = await new BpmnModdle().fromXML(xml, "bpmn:Definitions");
  const definitions: Definitions = parsed.rootElement;
  const process = processOf(definitions, processId);
  const layout = await chooseLayout(definitions, process, prefersGenerated);
  // The file's planes of collapsed sub-processes would draw their content a second time.
  if (layout.source === "generated") definitions.diagrams = [layout.diagram];
  widenLabels(definitions.diagrams ?? []);
  if (!place) throw new Error("the page is gone");
  // The camera tells its own moves from the user's only if they are reported synchronously.
  const viewer = new Viewer({ container: place, canvas: { deferUpdate: false } });
  try {
    await viewer.importDefinitions(definitions, layout.diagram);
  } catch (error) {
    viewer.destroy();
    throw error;
  }
  const canvas = viewer.get<Canvas>("canvas");
  const registry = viewer.get<Registry>("elementRegistry");
  for (const { id } of registry.filter(isExpandedSubProcess)) canvas.addMarker(id, "expanded");
  const camera = new Camera(canvas, registry);
  viewer.on("canvas.viewbox.changed", () => camera.moved());
  viewer.on("root.set", AFTER_VIEWER, () => camera.planeChanged());
  viewer.on("element.click", ({ element }: { element: Shape }) => {
    camera.hold();
    onClick(element.parent ? (element.labelTarget?.id ?? element.id) : undefined);
  });
  const observer = new ResizeObserver(() => camera.resized());
  observer.observe(place);
  const gestures = new AbortController();
  addGestures(place, canvas, gestures.signal);
  let isDestroyed = false;
  const has = (id: string) => !isDestroyed && registry.get(id) !== undefined;
  const destroy = () => {
    isDestroyed = true;
    observer.disconnect();
    gestures.abort();
    viewer.destroy();
  };
  const missing = (process ? contentOf(process) : [])
    .filter((it) => !has(it.id))
    .map((it) => it.name || it.id);
  const generatedHeight = layout.source === "generated" ? heightOf(layout.diagram) : undefined;
  const badges = new Badges(viewer.get("overlays"), has);
  return { canvas, camera, badges, layout, generatedHeight, missing, has, destroy };
}

const isExpandedSubProcess = ({ type, collapsed }: Shape): boolean =>
  type.endsWith("SubProcess") && collapsed === false;

function heightOf(diagram: DiagramDi): number {
  const levels = figuresOf(diagram).flatMap(({ bounds, waypoint = [] }) =>
    bounds ? [bounds.y, bounds.y + bounds.height] : waypoint.map((it) => it.y),
  );
  return Math.max(...levels) - Math.min(...levels);
}

/** How much wider than Arial the usual fallback fonts are. */
const FALLBACK_FONT_WIDTH = 1.25;

/** A modeler stores label bounds that just fit Arial. Without that font, words would break in the middle. */
function widenLabels(diagrams: readonly DiagramDi[]): void {
  for (const { label } of diagrams.flatMap(figuresOf)) {
    if (!label?.bounds) continue;
    const extra = label.bounds.width * (FALLBACK_FONT_WIDTH - 1);
    label.bounds.x -= extra / 2;
    label.bounds.width += extra;
  }
}

function addGestures(place: HTMLElement, canvas: Canvas, signal: AbortSignal): void {
  // A diagram as wide as the page would trap the wheel, so it pans only while it has the focus.
  const onWheel = (event: WheelEvent) => {
    const isForDiagram =
      event.ctrlKey || event.metaKey || place.matches(":focus-within, :fullscreen *");
    if (!isForDiagram) event.stopPropagation();
  };
  place.addEventListener("wheel", onWheel, { capture: true, passive: true, signal });
  // The viewer has no touch support.
  let last = { x: 0, y: 0 };
  const onTouch = ({ type, pointerType, isPrimary, clientX: x, clientY: y }: PointerEvent) => {
    if (pointerType !== "touch" || !isPrimary) return;
    if (type === "pointermove") canvas.scroll({ dx: x - last.x, dy: y - last.y });
    last = { x, y };
  };
  place.addEventListener("pointerdown", onTouch, { signal });
  place.addEventListener("pointermove", onTouch, { signal });
}
