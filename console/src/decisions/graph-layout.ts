/** Lays out a decision requirements graph that has no DMNDI, in columns. bpmn.io has no library for that. */

interface Requirement {
  requiredDecision?: { href: string };
  requiredInput?: { href: string };
  requiredKnowledge?: { href: string };
  requiredAuthority?: { href: string };
}

interface Node {
  id: string;
  $type: string;
  informationRequirement?: Requirement[];
  knowledgeRequirement?: Requirement[];
  authorityRequirement?: Requirement[];
}

/** A DMN file as dmn-moddle parses it. */
export interface Definitions {
  $model: { create(type: string, properties: object): object };
  drgElement?: Node[];
  dmnDI?: object;
}

/** The viewer's sizes. It cannot draw a decision service. */
const SIZES: Record<string, { width: number; height: number }> = {
  "dmn:Decision": { width: 180, height: 80 },
  "dmn:InputData": { width: 125, height: 45 },
  "dmn:BusinessKnowledgeModel": { width: 135, height: 46 },
  "dmn:KnowledgeSource": { width: 100, height: 63 },
};

const CELL = { width: 260, height: 110 };

/** Puts each element to the right of all that it requires. Returns the number of elements that cannot be drawn. */
export function addGraphLayout(definitions: Definitions): number {
  const { $model: model, drgElement: all = [] } = definitions;
  const nodes = all.filter((it) => it.$type in SIZES);
  const byHref = new Map<string | undefined, Node>(nodes.map((it) => [`#${it.id}`, it]));
  const required = (node: Node) =>
    [node.informationRequirement, node.knowledgeRequirement, node.authorityRequirement]
      .flatMap((it) => it ?? [])
      .flatMap((requirement) => {
        const { requiredDecision, requiredInput, requiredKnowledge, requiredAuthority } =
          requirement;
        const to = requiredDecision ?? requiredInput ?? requiredKnowledge ?? requiredAuthority;
        const source = byHref.get(to?.href);
        return source ? [{ requirement, source }] : [];
      });
  const columns = new Map<Node, number>();
  const columnOf = (node: Node): number => {
    if (!columns.has(node)) {
      // Ends the recursion in a cycle, which authority requirements may form.
      columns.set(node, 0);
      columns.set(node, Math.max(0, ...required(node).map((it) => columnOf(it.source) + 1)));
    }
    return columns.get(node) ?? 0;
  };
  const boundsOf = (node: Node) => {
    const column = columnOf(node);
    const row = nodes.filter((it) => columnOf(it) === column).indexOf(node);
    const { width, height } = SIZES[node.$type] ?? CELL;
    // Odd columns are lower by half a row, so that an edge that skips a column passes between its shapes.
    const middle = (row + (column % 2) / 2) * CELL.height;
    return { x: column * CELL.width - width / 2, y: middle - height / 2, width, height };
  };
  const shapes = nodes.map((node) =>
    model.create("dmndi:DMNShape", {
      dmnElementRef: node,
      bounds: model.create("dc:Bounds", boundsOf(node)),
    }),
  );
  const edges = nodes.flatMap((node) =>
    required(node).map(({ requirement, source }, at) => {
      const [from, to] = [boundsOf(source), boundsOf(node)];
      const ends = [
        { x: from.x + from.width, y: from.y + from.height / 2 },
        { x: to.x, y: to.y + to.height / 2 },
      ];
      // The viewer needs an id, which is optional in a file.
      const dmnElementRef = Object.assign(requirement, { id: `${node.id} requirement ${at}` });
      const waypoint = ends.map((it) => model.create("dc:Point", it));
      return model.create("dmndi:DMNEdge", { dmnElementRef, waypoint });
    }),
  );
  const diagram = model.create("dmndi:DMNDiagram", { diagramElements: [...shapes, ...edges] });
  definitions.dmnDI = model.create("dmndi:DMNDI", { diagrams: [diagram] });
  return all.length - nodes.length;
}
