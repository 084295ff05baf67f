/** Small processes for the tests, with a diagram each. */

interface Node {
  id: string;
  name: string;
  xml: string;
}

const NAMESPACES = [
  'xmlns:bpmn="http://www.omg.org/spec/BPMN/20100524/MODEL"',
  'xmlns:bpmndi="http://www.omg.org/spec/BPMN/20100524/DI"',
  'xmlns:dc="http://www.omg.org/spec/DD/20100524/DC"',
  'xmlns:di="http://www.omg.org/spec/DD/20100524/DI"',
  'xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"',
].join(" ");

export const task = (id: string, name: string, type = id): Node => ({
  id,
  name,
  xml: `<bpmn:serviceTask id="${id}" name="${name}"><bpmn:extensionElements><zeebe:taskDefinition type="${type}"/></bpmn:extensionElements></bpmn:serviceTask>`,
});

export const script = (id: string, name: string, expression: string): Node => ({
  id,
  name,
  xml: `<bpmn:scriptTask id="${id}" name="${name}"><bpmn:extensionElements><zeebe:script expression="=${expression}" resultVariable="${id}"/></bpmn:extensionElements></bpmn:scriptTask>`,
});

export const decision = (id: string, name: string, called: string): Node => ({
  id,
  name,
  xml: `<bpmn:businessRuleTask id="${id}" name="${name}"><bpmn:extensionElements><zeebe:calledDecision decisionId="${called}" resultVariable="result"/></bpmn:extensionElements></bpmn:businessRuleTask>`,
});

export const userTask = (id: string, name: string, more = ""): Node => ({
  id,
  name,
  xml: `<bpmn:userTask id="${id}" name="${name}"><bpmn:extensionElements><zeebe:userTask/>${more}</bpmn:extensionElements></bpmn:userTask>`,
});

/** A value that has to be there: an element with a mapping that asserts it. */
export const needs = (id: string, name: string, variable: string): Node => ({
  id,
  name,
  xml: `<bpmn:serviceTask id="${id}" name="${name}"><bpmn:extensionElements><zeebe:taskDefinition type="=${variable}"/></bpmn:extensionElements></bpmn:serviceTask>`,
});

const STEP = 180;

/** The nodes one after the other, between a start and an end. */
export function line(process: string, name: string, nodes: readonly Node[]): string {
  const all: Node[] = [
    { id: "start", name: "", xml: '<bpmn:startEvent id="start"/>' },
    ...nodes,
    { id: "end", name: "", xml: '<bpmn:endEvent id="end"/>' },
  ];
  const isEvent = (at: number) => at === 0 || at === all.length - 1;
  const shapes = all.map(({ id }, at) => {
    const [width, height, y] = isEvent(at) ? [36, 36, 102] : [120, 80, 80];
    return `<bpmndi:BPMNShape id="${id}_di" bpmnElement="${id}"><dc:Bounds x="${at * STEP}" y="${y}" width="${width}" height="${height}"/></bpmndi:BPMNShape>`;
  });
  const flows = all.slice(1).map((to, at) => {
    const from = all[at]?.id ?? "";
    const width = isEvent(at) ? 36 : 120;
    return {
      xml: `<bpmn:sequenceFlow id="${from}-${to.id}" sourceRef="${from}" targetRef="${to.id}"/>`,
      edge: `<bpmndi:BPMNEdge id="${from}-${to.id}_di" bpmnElement="${from}-${to.id}"><di:waypoint x="${at * STEP + width}" y="120"/><di:waypoint x="${(at + 1) * STEP}" y="120"/></bpmndi:BPMNEdge>`,
    };
  });
  return `<?xml version="1.0" encoding="UTF-8"?>
<bpmn:definitions ${NAMESPACES} id="definitions" targetNamespace="http://skep.example">
<bpmn:process id="${process}" name="${name}" isExecutable="true">${all.map(({ xml }) => xml).join("")}${flows.map(({ xml }) => xml).join("")}</bpmn:process>
<bpmndi:BPMNDiagram id="diagram"><bpmndi:BPMNPlane id="plane" bpmnElement="${process}">${shapes.join("")}${flows.map(({ edge }) => edge).join("")}</bpmndi:BPMNPlane></bpmndi:BPMNDiagram>
</bpmn:definitions>`;
}

/** A decision that always says the same. */
export const constant = (
  id: string,
  value: string,
): string => `<?xml version="1.0" encoding="UTF-8"?>
<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="file-${id}" name="${id}" namespace="http://skep.example">
<decision id="${id}" name="${id}"><decisionTable id="table-${id}" hitPolicy="FIRST">
<input id="in-${id}" label="Total"><inputExpression id="ie-${id}" typeRef="number"><text>total</text></inputExpression></input>
<output id="out-${id}" name="${id}" typeRef="number"/>
<rule id="r1-${id}"><inputEntry id="a1-${id}"><text>&gt; 1000</text></inputEntry><outputEntry id="b1-${id}"><text>0</text></outputEntry></rule>
<rule id="r2-${id}"><inputEntry id="a2-${id}"><text></text></inputEntry><outputEntry id="b2-${id}"><text>${value}</text></outputEntry></rule>
</decisionTable></decision></definitions>`;

export const callActivity = (id: string, name: string, called: string): Node => ({
  id,
  name,
  xml: `<bpmn:callActivity id="${id}" name="${name}"><bpmn:extensionElements><zeebe:calledElement processId="${called}" propagateAllChildVariables="false"/></bpmn:extensionElements></bpmn:callActivity>`,
});

/** A user task without `zeebe:userTask`. */
export const jobUserTask = (id: string, name: string, more = ""): Node => ({
  id,
  name,
  xml: `<bpmn:userTask id="${id}" name="${name}"><bpmn:extensionElements>${more}</bpmn:extensionElements></bpmn:userTask>`,
});

/** A parallel multi-instance sub-process around one node; each iteration has the variable `item`. */
export const forEach = (id: string, name: string, collection: string, inner: Node): Node => ({
  id,
  name,
  xml: `<bpmn:subProcess id="${id}" name="${name}"><bpmn:multiInstanceLoopCharacteristics><bpmn:extensionElements><zeebe:loopCharacteristics inputCollection="=${collection}" inputElement="item"/></bpmn:extensionElements></bpmn:multiInstanceLoopCharacteristics><bpmn:startEvent id="${id}-start"/>${inner.xml}<bpmn:sequenceFlow id="${id}-flow" sourceRef="${id}-start" targetRef="${inner.id}"/></bpmn:subProcess>`,
});

/** The decision `ID` is 10 times the decision `base`, which is 4. With a diagram. */
export const twoDecisions = (id: string): string => `<?xml version="1.0" encoding="UTF-8"?>
<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" xmlns:dmndi="https://www.omg.org/spec/DMN/20191111/DMNDI/" xmlns:dc="http://www.omg.org/spec/DMN/20180521/DC/" xmlns:di="http://www.omg.org/spec/DMN/20180521/DI/" id="file-${id}" name="Prices" namespace="http://skep.example">
<decision id="${id}" name="Price"><variable name="price"/><informationRequirement id="needs"><requiredDecision href="#base"/></informationRequirement><literalExpression><text>base * 10</text></literalExpression></decision>
<decision id="base" name="Base"><variable name="base"/><literalExpression><text>4</text></literalExpression></decision>
<dmndi:DMNDI><dmndi:DMNDiagram id="diagram">
<dmndi:DMNShape id="one" dmnElementRef="${id}"><dc:Bounds x="400" y="80" width="180" height="80"/></dmndi:DMNShape>
<dmndi:DMNShape id="two" dmnElementRef="base"><dc:Bounds x="100" y="80" width="180" height="80"/></dmndi:DMNShape>
<dmndi:DMNEdge id="edge" dmnElementRef="needs"><di:waypoint x="280" y="120"/><di:waypoint x="400" y="120"/></dmndi:DMNEdge>
</dmndi:DMNDiagram></dmndi:DMNDI></definitions>`;
