/** Generates the requirements graph of a DMN file that has none. */
// @ts-expect-error the package has no types
import { DmnModdle } from "dmn-moddle";
import { needsLayout } from "../decisions/graph-source.ts";
import type { LaidOut } from "./modeler.ts";

export async function withGraph(text: string): Promise<LaidOut> {
  if (!needsLayout(text)) return { xml: text, notShown: [] };
  const { addGraphLayout } = await import("../decisions/graph-layout.ts");
  const moddle = DmnModdle();
  const { rootElement } = await moddle.fromXML(text, "dmn:Definitions");
  const notShown = addGraphLayout(rootElement).map((it) => it.name || it.id);
  return { xml: (await moddle.toXML(rootElement, { format: true })).xml, notShown };
}
