/** A BPMN file as bpmn-moddle parses it, and how much of a process its diagram interchange (DI) covers. */
import type { Box } from "./viewport.ts";

export interface Point {
  x: number;
  y: number;
}

/** Only the properties that diagrams need. Which of them exist depends on the type. */
export interface Semantic {
  id: string;
  name?: string;
  $type: string;
  $instanceOf(type: string): boolean;
  isExecutable?: boolean;
  flowElements?: Semantic[];
  artifacts?: Semantic[];
  laneSets?: { lanes?: Semantic[] }[];
  participants?: { processRef?: Semantic }[];
  attachedToRef?: Semantic;
  sourceRef?: Semantic;
  targetRef?: Semantic;
}

/** A shape or an edge. */
export interface Figure {
  bpmnElement?: Semantic;
  isExpanded?: boolean;
  bounds?: Box;
  waypoint?: Point[];
  label?: { bounds?: Box };
}

export interface DiagramDi {
  id?: string;
  plane?: { bpmnElement?: Semantic; planeElement?: Figure[] };
}

export interface Definitions {
  $model: { create<T>(type: string, properties: object): T };
  rootElements?: Semantic[];
  diagrams?: DiagramDi[];
}

export const isNode = (element: Semantic): boolean => element.$instanceOf("bpmn:FlowNode");

export const isFlow = (element: Semantic): boolean => element.$instanceOf("bpmn:SequenceFlow");

export const processesOf = ({ rootElements = [] }: Definitions): Semantic[] =>
  rootElements.filter((it) => it.$instanceOf("bpmn:Process"));

/** The process with this id. Without an id, the first executable one. */
export function processOf(definitions: Definitions, id: string | undefined): Semantic | undefined {
  const all = processesOf(definitions);
  return all.find((it) => it.id === id) ?? all.find((it) => it.isExecutable) ?? all[0];
}

/** The flow nodes and sequence flows of a process or sub-process, at every depth. */
export const contentOf = ({ flowElements = [] }: Semantic): Semantic[] =>
  flowElements.filter((it) => isNode(it) || isFlow(it)).flatMap((it) => [it, ...contentOf(it)]);

export const figuresOf = ({ plane }: DiagramDi): Figure[] => plane?.planeElement ?? [];

/** The diagram with the most elements of this process. A file may have one for each process, or an empty one. */
export function diagramOf(
  { diagrams = [] }: Definitions,
  process: Semantic,
): DiagramDi | undefined {
  const own = new Set<Semantic | undefined>(process.flowElements);
  const size = (diagram: DiagramDi) =>
    figuresOf(diagram).filter((it) => it.bounds && own.has(it.bpmnElement)).length;
  return diagrams.filter((it) => size(it) > 0).sort((a, b) => size(b) - size(a))[0];
}

/** What a generated layout of this process leaves out, in words. None of it affects execution. */
export function decorationsOf(definitions: Definitions, process: Semantic): string[] {
  const scopes = [process, ...contentOf(process)];
  const parts = scopes.flatMap((it) => [...(it.flowElements ?? []), ...(it.artifacts ?? [])]);
  const has = (type: string) => parts.some((it) => it.$instanceOf(type));
  const isPool = definitions.rootElements?.some((root) =>
    root.participants?.some((it) => it.processRef === process),
  );
  const kinds = {
    "pools and message flows": isPool,
    lanes: scopes.some((scope) => scope.laneSets?.some((it) => it.lanes?.length)),
    annotations: has("bpmn:TextAnnotation"),
    groups: has("bpmn:Group"),
    "data objects": has("bpmn:DataObjectReference") || has("bpmn:DataStoreReference"),
  };
  return Object.entries(kinds).flatMap(([kind, isPresent]) => (isPresent ? [kind] : []));
}
