/** Generates the diagram of a BPMN file that has none. */
import { layoutProcess } from "bpmn-auto-layout";
import { parseXml } from "./round-trip.ts";

export async function withDiagram(text: string): Promise<string> {
  const xml = parseXml(text);
  if (xml.querySelector("BPMNPlane")) return text;
  // The layout follows `incoming` and `outgoing`, which are optional in a file.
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
  return layoutProcess(new XMLSerializer().serializeToString(xml));
}
