/** Pan and zoom of a diagram. The camera follows its focus until the user takes over. */
import type { Canvas, Registry, Shape } from "./draw.ts";
import { type Box, centered, contains, openingView, readableView, union } from "./viewport.ts";

export class Camera {
  #focus: readonly Shape[] = [];
  #isManual = false;
  #isMoving = false;
  /** Chooses the view of the focus. */
  #viewOf = openingView;
  /** The last view; the canvas forgets it when its size changes. */
  #view: (Box & { scale: number }) | undefined;

  constructor(
    private readonly canvas: Canvas,
    private readonly registry: Registry,
  ) {}

  /** Reports that the view changed. A change that the camera did not make is the user's. */
  moved(): void {
    if (!this.#isMoving) this.#isManual = true;
    if (this.#hasSize()) this.#view = this.canvas.viewbox();
  }

  /** Stops following, so that nothing moves under the pointer. */
  hold(): void {
    this.#isManual = true;
  }

  /** Sets the focus to the first group that has an element in the diagram. */
  follow(groups: readonly (readonly string[])[]): void {
    const hadFocus = this.#focus.length > 0;
    this.#focus = groups.map((ids) => this.innermost(ids)).find((it) => it.length > 0) ?? [];
    if (this.#isManual) return;
    const isLost = this.#focus.length > 0 && !this.#focus.some((it) => this.#isInView(it));
    if (!this.#view || isLost || (!hadFocus && this.#focus.length > 0)) this.#frame(this.#focus);
  }

  /** Returns to the focus, and follows it again. */
  locate(): void {
    this.#isManual = false;
    this.#viewOf = readableView;
    this.#frame(this.#focus);
  }

  /** Brings an element into view, and opens the collapsed sub-process that contains it. */
  reveal(id: string): void {
    const shape = this.registry.get(id);
    if (!shape?.parent || !this.#hasSize() || this.#isInView(shape)) return;
    const isOnPlane = this.canvas.findRoot(shape) === this.canvas.getRootElement();
    if (!this.#isManual || !isOnPlane) this.#frame([shape]);
    else this.#show(centered(boxOf(shape), this.canvas.getSize(), this.canvas.viewbox().scale));
  }

  /** Reports that another plane is shown: the process, or a collapsed sub-process. */
  planeChanged(): void {
    if (this.#isMoving) return;
    const root = this.canvas.getRootElement();
    this.#frame(this.#focus.filter((it) => this.canvas.findRoot(it) === root));
    this.hold();
  }

  resized(): void {
    const before = this.#view;
    if (!this.#hasSize()) return;
    this.#move(() => this.canvas.resized());
    if (this.#isManual && before) this.#show(centered(before, this.canvas.getSize(), before.scale));
    else this.#frame(this.#focus);
  }

  zoom(factor: number): void {
    const { scale, ...view } = this.canvas.viewbox();
    const next = Math.min(SCALE_MAX, Math.max(Math.min(scale, SCALE_MIN), scale * factor));
    this.#show(centered(view, this.canvas.getSize(), next));
    this.hold();
  }

  fit(): void {
    const { inner } = this.canvas.viewbox();
    if (inner.width > 0) this.#show(centered(inner, this.canvas.getSize()));
    this.hold();
  }

  #frame(shapes: readonly Shape[]): void {
    if (!this.#hasSize()) return;
    const root = (shapes[0] && this.canvas.findRoot(shapes[0])) ?? this.canvas.getRootElement();
    if (root !== this.canvas.getRootElement()) this.#move(() => this.canvas.setRootElement(root));
    const onPlane = (it: Shape) => it.parent !== undefined && this.canvas.findRoot(it) === root;
    const all = this.registry.filter(onPlane);
    if (all.length === 0) return;
    const starts = all.filter((it) => it.type === "bpmn:StartEvent").sort((a, b) => a.x - b.x);
    const targets = shapes.length > 0 ? shapes.filter(onPlane) : starts.slice(0, 1);
    this.#show(this.#viewOf(union(all.map(boxOf)), targets.map(boxOf), this.canvas.getSize()));
  }

  /** A sub-process is active or failed because of what it contains, which is the thing to see. */
  innermost(ids: readonly string[]): Shape[] {
    const shapes = ids.flatMap((id) => this.registry.get(id) ?? []).filter((it) => it.parent);
    const containers = new Set<unknown>();
    for (const shape of shapes) {
      for (let it = shape.businessObject.$parent; it; it = it.$parent) containers.add(it);
    }
    return shapes.filter((it) => !containers.has(it.businessObject));
  }

  #isInView(shape: Shape): boolean {
    if (this.canvas.findRoot(shape) !== this.canvas.getRootElement()) return false;
    return contains(this.canvas.viewbox(), boxOf(shape));
  }

  /** False while the diagram is hidden. */
  #hasSize(): boolean {
    const { width, height } = this.canvas.getSize();
    return width > 0 && height > 0;
  }

  #show(view: Box): void {
    this.#move(() => this.canvas.viewbox(view));
  }

  #move(action: () => void): void {
    this.#isMoving = true;
    try {
      action();
    } finally {
      this.#isMoving = false;
    }
  }
}

/** The range of the viewer's own wheel zoom. */
const [SCALE_MIN, SCALE_MAX] = [0.2, 4];

/** An element together with its external label. */
function boxOf(shape: Shape): Box {
  const own = shape.waypoints?.map(({ x, y }) => ({ x, y, width: 0, height: 0 })) ?? [shape];
  return union(shape.label ? [...own, shape.label] : own);
}
