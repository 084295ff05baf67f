/** Chooses between the layout in a BPMN file and a generated one. */
import {
  contentOf,
  type Definitions,
  type DiagramDi,
  decorationsOf,
  diagramOf,
  type Semantic,
} from "./definitions.ts";

export type Layout =
  | { source: "file"; diagram: DiagramDi | undefined; hasGenerationFailed: boolean }
  | { source: "generated"; diagram: DiagramDi; decorations: string[] };

export class NoLayout extends Error {}

/** Generates a layout if the file has none for the process, or on request. Throws `NoLayout` if there is neither. */
export async function chooseLayout(
  definitions: Definitions,
  process: Semantic | undefined,
  prefersGenerated: boolean,
): Promise<Layout> {
  const own = process && diagramOf(definitions, process);
  if (!process || contentOf(process).length === 0 || (own && !prefersGenerated)) {
    return { source: "file", diagram: own, hasGenerationFailed: false };
  }
  const { generateDiagram } = await import("./layout.ts");
  try {
    const diagram = await generateDiagram(definitions, process);
    return { source: "generated", diagram, decorations: decorationsOf(definitions, process) };
  } catch (cause) {
    if (own) return { source: "file", diagram: own, hasGenerationFailed: true };
    throw new NoLayout("This model has no layout, and none could be generated for it.", { cause });
  }
}
