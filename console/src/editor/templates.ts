/** New files. Each can be deployed as it is, and opens as a Camunda 8 model in Camunda Modeler. */
import { KINDS, type Kind, randomId } from "./draft.ts";

const PLATFORM =
  'xmlns:modeler="http://camunda.org/schema/modeler/1.0" modeler:executionPlatform="Camunda Cloud"';

const bpmn = (id: string) => `<?xml version="1.0" encoding="UTF-8"?>
<bpmn:definitions xmlns:bpmn="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:bpmndi="http://www.omg.org/spec/BPMN/20100524/DI" xmlns:dc="http://www.omg.org/spec/DD/20100524/DC" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" ${PLATFORM} id="definitions_${id}" targetNamespace="http://bpmn.io/schema/bpmn">
  <bpmn:process id="${id}" isExecutable="true">
    <bpmn:startEvent id="start" />
  </bpmn:process>
  <bpmndi:BPMNDiagram id="diagram">
    <bpmndi:BPMNPlane id="plane" bpmnElement="${id}">
      <bpmndi:BPMNShape id="start_di" bpmnElement="start">
        <dc:Bounds x="180" y="160" width="36" height="36" />
      </bpmndi:BPMNShape>
    </bpmndi:BPMNPlane>
  </bpmndi:BPMNDiagram>
</bpmn:definitions>
`;

const dmn = (id: string) => `<?xml version="1.0" encoding="UTF-8"?>
<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" xmlns:dmndi="https://www.omg.org/spec/DMN/20191111/DMNDI/" xmlns:dc="http://www.omg.org/spec/DMN/20180521/DC/" ${PLATFORM} id="definitions_${id}" name="Decisions" namespace="http://camunda.org/schema/1.0/dmn">
  <decision id="${id}" name="Decision">
    <decisionTable id="table">
      <input id="input" label="Input">
        <inputExpression id="input_expression" typeRef="string">
          <text>input</text>
        </inputExpression>
      </input>
      <output id="output" name="output" typeRef="string" />
    </decisionTable>
  </decision>
  <dmndi:DMNDI>
    <dmndi:DMNDiagram id="diagram">
      <dmndi:DMNShape id="decision_di" dmnElementRef="${id}">
        <dc:Bounds x="160" y="100" width="180" height="80" />
      </dmndi:DMNShape>
    </dmndi:DMNDiagram>
  </dmndi:DMNDI>
</definitions>
`;

const form = (id: string) =>
  JSON.stringify(
    { type: "default", id, executionPlatform: "Camunda Cloud", components: [] },
    null,
    2,
  );

/** The id is random, so that a new file never becomes a version of another. */
export function template(kind: Kind): { id: string; text: string } {
  const id = `${KINDS[kind]}_${randomId()}`;
  return { id, text: { bpmn, dmn, form }[kind](id) };
}
