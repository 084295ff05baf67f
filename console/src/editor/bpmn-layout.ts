/** Generates the diagram of a BPMN file that has none. */
// @ts-expect-error the package exports its types under another path
import { BpmnModdle } from "bpmn-moddle";
import { type Definitions, decorationsOf, processesOf } from "../diagram/definitions.ts";
import { generateDiagram } from "../diagram/layout.ts";
import type { LaidOut } from "./modeler.ts";
import { parseXml } from "./round-trip.ts";

export async function withDiagram(text: string): Promise<LaidOut> {
  const xml = parseXml(text);
  if (xml.querySelector("BPMNPlane")) return { xml: text, notShown: [] };
  // The modeler lists a new flow in `incoming` and `outgoing`, which are optional in a file, so they must be complete.
  const byId = new Map([...xml.querySelectorAll("[id]")].map((it) => [it.id, it]));
  for (const flow of xml.querySelectorAll("sequenceFlow")) {
    for (const [end, name] of Object.entries({ sourceRef: "outgoing", targetRef: "incoming" })) {
      const node = byId.get(flow.getAttribute(end) ?? "");
      const listed = [...(node?.querySelectorAll(`:scope > ${name}`) ?? [])];
      if (listed.some((it) => it.textContent.trim() === flow.id)) continue;
      const link = xml.createElementNS(
        flow.namespaceURI,
        flow.prefix ? `${flow.prefix}:${name}` : name,
      );
      link.textContent = flow.id;
      node?.append(link);
    }
  }
  const moddle = new BpmnModdle();
  const parsed = await moddle.fromXML(new XMLSerializer().serializeToString(xml));
  const definitions: Definitions = parsed.rootElement;
  const processes = processesOf(definitions);
  try {
    const diagrams = processes.map((it) => generateDiagram(definitions, it));
    definitions.diagrams = await Promise.all(diagrams);
  } catch (cause) {
    throw new Error("It has no layout, and none could be generated for it.", { cause });
  }
  // The modeler opens the first diagram.
  const notShown = processes.flatMap((it, at) =>
    at === 0 ? decorationsOf(definitions, it) : `the process ${it.name || it.id}`,
  );
  return { xml: (await moddle.toXML(definitions, { format: true })).xml, notShown };
}
