import { expect, it } from "vitest";
import { contentHeight } from "./geometry.ts";

const XML = `<di:BPMNPlane id="a">
  <di:BPMNShape bpmnElement="open" isExpanded="true"><dc:Bounds height="80" x="5" y="-20"/></di:BPMNShape>
  <di:BPMNShape isExpanded='false' bpmnElement="closed"/><di:waypoint x="0" y="100.5"/>
  </di:BPMNPlane><BPMNPlane id="b"><Bounds x="0" y="900" width="9" height="40"/></BPMNPlane>`;

it("measures the tallest plane, with its flows", () => {
  expect(contentHeight(XML)).toBe(120.5);
  expect(contentHeight("<definitions/>")).toBe(0);
});
