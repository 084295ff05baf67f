/**
 * Generates the diagram of a process with bpmn-auto-layout. Import it on demand: most models have a layout.
 *
 * The library lays out only the first process of a file, follows only the optional `incoming` and `outgoing`, and
 * ignores associations. So it gets a skeleton of one process, and its geometry is copied to the real elements.
 */
import { layoutProcess } from "bpmn-auto-layout";
// @ts-expect-error the package exports its types under another path
import { BpmnModdle } from "bpmn-moddle";
import {
  contentOf,
  type Definitions,
  type DiagramDi,
  type Figure,
  figuresOf,
  isFlow,
  isNode,
  type Point,
  type Semantic,
} from "./definitions.ts";
import type { Box } from "./viewport.ts";

/** The library blocks the page while it works, and its time grows faster than the model. */
export const ELEMENTS_MAX = 2_000;

const NAMESPACES =
  'xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:di="http://www.omg.org/spec/BPMN/20100524/DI"';

type Geometry = Map<Semantic, Figure>;

const nodesOf = (scope: Semantic): Semantic[] => (scope.flowElements ?? []).filter(isNode);

const isExpanded = (node: Semantic): boolean => nodesOf(node).length > 0;

/** The edges between the nodes of a scope. An invalid file has others, which cannot be drawn. */
function edgesOf(scope: Semantic, edges: readonly Semantic[]): Semantic[] {
  const nodes = new Set<Semantic | undefined>(nodesOf(scope));
  return edges.filter((it) => nodes.has(it.sourceRef) && nodes.has(it.targetRef));
}

/** Lays out a scope with its sub-processes expanded, in the coordinates that it would have as a process. */
async function arrange(root: Semantic, allEdges: readonly Semantic[]): Promise<Geometry> {
  const elements = [...contentOf(root).filter(isNode), ...allEdges];
  const ids = new Map<Semantic | undefined, string>(elements.map((it, at) => [it, `e${at}`]));
  const skeleton = (scope: Semantic): string => {
    const edges = edgesOf(scope, allEdges);
    const links = (tag: string, end: "sourceRef" | "targetRef", node: Semantic) =>
      edges.flatMap((it) => (it[end] === node ? `<${tag}>${ids.get(it)}</${tag}>` : [])).join("");
    const nodes = nodesOf(scope).map((node) => {
      const tag = node.$type.replace(/^bpmn:(.)/, (_, first: string) => first.toLowerCase());
      const host = node.attachedToRef ? ` attachedToRef="${ids.get(node.attachedToRef)}"` : "";
      const ends = links("incoming", "targetRef", node) + links("outgoing", "sourceRef", node);
      return `<${tag} id="${ids.get(node)}"${host}>${ends}${skeleton(node)}</${tag}>`;
    });
    const flows = edges.map(
      (it) =>
        `<sequenceFlow id="${ids.get(it)}" sourceRef="${ids.get(it.sourceRef)}" targetRef="${ids.get(it.targetRef)}"/>`,
    );
    return [...nodes, ...flows].join("");
  };
  // The library expands a sub-process that already has an expanded shape.
  const hints = elements
    .filter(isExpanded)
    .map((it, at) => `<di:BPMNShape id="s${at}" bpmnElement="${ids.get(it)}" isExpanded="true"/>`);
  const xml = await layoutProcess(
    `<definitions ${NAMESPACES}><process id="p">${skeleton(root)}</process><di:BPMNDiagram><di:BPMNPlane>${hints.join("")}</di:BPMNPlane></di:BPMNDiagram></definitions>`,
  );
  const { diagrams = [] }: Definitions = (await new BpmnModdle().fromXML(xml)).rootElement;
  const figures = new Map(diagrams.flatMap(figuresOf).map((it) => [it.bpmnElement?.id, it]));
  const geometry: Geometry = new Map();
  for (const element of elements) {
    const figure = figures.get(ids.get(element));
    if (figure) geometry.set(element, figure);
  }
  for (const inner of nodesOf(root).filter(isExpanded)) {
    insert(geometry, inner, await arrange(inner, allEdges));
  }
  return geometry;
}

/** Inside a sub-process the library bends flows as if it were at the origin, so the content is laid out apart. */
function insert(outer: Geometry, scope: Semantic, inner: Geometry): void {
  const [first = scope] = nodesOf(scope);
  const [from, to] = [inner.get(first)?.bounds, outer.get(first)?.bounds];
  if (!from || !to) throw new Error(`'${first.id}' has no shape`);
  const moved = ({ x, y }: Point) => ({ x: x + to.x - from.x, y: y + to.y - from.y });
  for (const [element, { bounds, waypoint = [] }] of inner) {
    const figure = bounds
      ? { bounds: { ...moved(bounds), width: bounds.width, height: bounds.height } }
      : { waypoint: waypoint.map(moved) };
    outer.set(element, figure);
  }
}

const overlap = (a: Box | undefined, b: Box | undefined): boolean =>
  a !== undefined &&
  b !== undefined &&
  a.x < b.x + b.width &&
  b.x < a.x + a.width &&
  a.y < b.y + b.height &&
  b.y < a.y + a.height;

/** The library can lose an element, or put a sub-process over it, and does not report either. */
function verify(process: Semantic, edges: readonly Semantic[], geometry: Geometry): void {
  for (const scope of [process, ...contentOf(process).filter(isExpanded)]) {
    const lost = [...nodesOf(scope), ...edgesOf(scope, edges)].find((it) => !geometry.has(it));
    if (lost) throw new Error(`'${lost.id}' has no shape`);
    const nodes = nodesOf(scope).filter((it) => !it.attachedToRef);
    for (const inner of nodes.filter(isExpanded)) {
      const box = geometry.get(inner)?.bounds;
      const covered = nodes.find((it) => it !== inner && overlap(box, geometry.get(it)?.bounds));
      if (covered) throw new Error(`'${inner.id}' covers '${covered.id}'`);
    }
  }
}

/** A diagram with every flow node and sequence flow of the process. Throws if there is none. */
export async function generateDiagram(
  { $model: model }: Definitions,
  process: Semantic,
): Promise<DiagramDi> {
  const content = contentOf(process);
  if (content.length > ELEMENTS_MAX) throw new Error(`more than ${ELEMENTS_MAX} elements`);
  const associations = [process, ...content]
    .flatMap((it) => it.artifacts ?? [])
    .filter((it) => it.$instanceOf("bpmn:Association"));
  const attempt = async (edges: readonly Semantic[]) => {
    const geometry = await arrange(process, edges);
    verify(process, edges, geometry);
    return geometry;
  };
  // Associations lead to compensation handlers. The library's failures depend on the order of the edges.
  const edges = [...content.filter(isFlow), ...associations];
  const geometry = await attempt(edges).catch(() => attempt(edges.toReversed()));
  const planeElement = [...geometry].map(([bpmnElement, { bounds, waypoint = [] }]) => {
    const id = `${bpmnElement.id}_di`;
    if (!bounds) {
      const points = waypoint.map(({ x, y }) => model.create("dc:Point", { x, y }));
      return model.create("bpmndi:BPMNEdge", { id, bpmnElement, waypoint: points });
    }
    const { x, y, width, height } = bounds;
    return model.create("bpmndi:BPMNShape", {
      id,
      bpmnElement,
      bounds: model.create("dc:Bounds", { x, y, width, height }),
      ...(isExpanded(bpmnElement) && { isExpanded: true }),
      ...(bpmnElement.$instanceOf("bpmn:ExclusiveGateway") && { isMarkerVisible: true }),
    });
  });
  const id = `${process.id}_diagram`;
  const plane = { id: `${id}_plane`, bpmnElement: process, planeElement };
  return model.create("bpmndi:BPMNDiagram", { id, plane: model.create("bpmndi:BPMNPlane", plane) });
}
