/** Sets up bpmn.io's viewer, which is loaded with the first diagram. */
import type NavigatedViewer from "bpmn-js/lib/NavigatedViewer";
import { Badges } from "./badges.ts";
import { Camera } from "./camera.ts";
import type { Box, Size } from "./viewport.ts";

interface ModelElement {
  $parent?: ModelElement;
}

export interface Shape extends Box {
  id: string;
  type: string;
  /** Absent for the root of a plane. */
  parent?: Shape;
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
  has: (element: string) => boolean;
  destroy: () => void;
}

/** Runs after the viewer's own listeners, which have the priority 1000. */
const AFTER_VIEWER = 100;

export async function draw(
  place: HTMLDivElement | null,
  xml: string,
  process: string | undefined,
  onClick: (element: string | undefined) => void,
): Promise<Drawn> {
  const { Viewer } = await import("./diagram-viewer.ts");
  if (!place) throw new Error("the page is gone");
  // The camera tells its own moves from the user's only if they are reported synchronously.
  const viewer = new Viewer({ container: place, canvas: { deferUpdate: false } });
  viewer.on("import.parse.complete", widenLabels);
  try {
    await viewer.importXML(xml);
    await openDiagramOf(viewer, process);
  } catch (error) {
    viewer.destroy();
    throw error;
  }
  const canvas = viewer.get<Canvas>("canvas");
  const registry = viewer.get<Registry>("elementRegistry");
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
  return { canvas, camera, badges: new Badges(viewer.get("overlays"), has), has, destroy };
}

/** How much wider than Arial the usual fallback fonts are. */
const FALLBACK_FONT_WIDTH = 1.25;

interface Parsed {
  definitions?: { diagrams?: { plane?: { planeElement?: { label?: { bounds?: Box } }[] } }[] };
}

/** A modeler stores label bounds that just fit Arial. Without that font, words would break in the middle. */
function widenLabels({ definitions }: Parsed): void {
  for (const { label } of definitions?.diagrams?.flatMap((it) => it.plane?.planeElement ?? []) ??
    []) {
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

/** A file may have a diagram for each of its processes. */
async function openDiagramOf(viewer: NavigatedViewer, process: string | undefined): Promise<void> {
  const { diagrams = [] } = viewer.getDefinitions() as unknown as {
    diagrams?: {
      id: string;
      plane: { bpmnElement?: { id: string; participants?: { processRef?: { id: string } }[] } };
    }[];
  };
  const shows = diagrams.find(({ plane: { bpmnElement } }) => {
    const processes = [
      bpmnElement?.id,
      ...(bpmnElement?.participants ?? []).map((it) => it.processRef?.id),
    ];
    return process !== undefined && processes.includes(process);
  });
  if (shows && shows !== diagrams[0]) await viewer.open(shows.id);
}
