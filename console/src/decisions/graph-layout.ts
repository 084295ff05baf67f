/** Lays out a decision requirements graph with dagre. Import it on demand: most files have a layout. */
import { Graph, layout } from "@dagrejs/dagre";

interface Requirement {
  id?: string;
  requiredDecision?: { href: string };
  requiredInput?: { href: string };
  requiredKnowledge?: { href: string };
  requiredAuthority?: { href: string };
}

export interface DrgElement {
  id: string;
  name?: string;
  $type: string;
  informationRequirement?: Requirement[];
  knowledgeRequirement?: Requirement[];
  authorityRequirement?: Requirement[];
}

/** A DMN file as dmn-moddle parses it. */
export interface Definitions {
  $model: { create(type: string, properties: object): object };
  drgElement?: DrgElement[];
  dmnDI?: object;
}

/** The viewer's sizes. It cannot draw a decision service. */
const SIZES: Record<string, { width: number; height: number }> = {
  "dmn:Decision": { width: 180, height: 80 },
  "dmn:InputData": { width: 125, height: 45 },
  "dmn:BusinessKnowledgeModel": { width: 135, height: 46 },
  "dmn:KnowledgeSource": { width: 100, height: 63 },
};

const requirementsOf = (node: DrgElement): Requirement[] =>
  [node.informationRequirement, node.knowledgeRequirement, node.authorityRequirement].flatMap(
    (it) => it ?? [],
  );

const hrefOf = (it: Requirement): string =>
  (it.requiredDecision ?? it.requiredInput ?? it.requiredKnowledge ?? it.requiredAuthority)?.href ??
  "";

/** Adds a diagram that has each element to the right of those that it requires. Returns those that it lacks. */
export function addGraphLayout(definitions: Definitions): DrgElement[] {
  const { $model: model, drgElement: all = [] } = definitions;
  const nodes = all.filter((it) => it.$type in SIZES);
  const graph = new Graph().setGraph({ rankdir: "LR", nodesep: 30, ranksep: 80 });
  for (const { id, $type } of nodes) graph.setNode(`#${id}`, { ...SIZES[$type] });
  const links = nodes
    .flatMap((node) =>
      requirementsOf(node).map((requirement, at) => {
        // An edge refers to an id, which is optional in a file.
        requirement.id ??= `${node.id}_requirement_${at}`;
        return { requirement, from: hrefOf(requirement), to: `#${node.id}` };
      }),
    )
    .filter(({ from }) => graph.hasNode(from));
  for (const { from, to } of links) graph.setEdge(from, to, {});
  layout(graph);
  const shapes = nodes.map((node) => {
    const { x, y, width, height } = graph.node(`#${node.id}`);
    const box = { x: x - width / 2, y: y - height / 2, width, height };
    const bounds = model.create("dc:Bounds", box);
    return model.create("dmndi:DMNShape", { id: `${node.id}_di`, dmnElementRef: node, bounds });
  });
  const edges = links.map(({ requirement, from, to }) => {
    const points: { x: number; y: number }[] = graph.edge(from, to).points;
    const waypoint = points.map(({ x, y }) => model.create("dc:Point", { x, y }));
    const id = `${requirement.id}_di`;
    return model.create("dmndi:DMNEdge", { id, dmnElementRef: requirement, waypoint });
  });
  const diagram = model.create("dmndi:DMNDiagram", { diagramElements: [...shapes, ...edges] });
  definitions.dmnDI = model.create("dmndi:DMNDI", { diagrams: [diagram] });
  return all.filter((it) => !nodes.includes(it));
}
