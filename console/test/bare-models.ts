/** Models without a layout, as people and language models write them. */

export const file = (...roots: string[]): string =>
  `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" xmlns:di="http://www.omg.org/spec/BPMN/20100524/DI" xmlns:dc="http://www.omg.org/spec/DD/20100524/DC" id="file" targetNamespace="http://skep.example">${roots.join("")}</definitions>`;

export const process = (id: string, ...content: string[]): string =>
  `<process id="${id}" isExecutable="true">${content.join("")}</process>`;

/** Sequence flows along each path, such as "start work end". */
export const flows = (...paths: string[]): string =>
  paths
    .map((path) => path.split(" "))
    .flatMap((ids) => ids.slice(1).map((to, at) => [ids[at], to]))
    .map(([from, to]) => `<sequenceFlow id="${from}-${to}" sourceRef="${from}" targetRef="${to}"/>`)
    .join("");

export const job = (id: string, attributes = ""): string =>
  `<serviceTask id="${id}" name="${id}" ${attributes}><extensionElements><zeebe:taskDefinition type="bare-${id}"/></extensionElements></serviceTask>`;

/** A process with one task. Its elements are `ID_start` and `ID_work`. */
export const simple = (id: string): string =>
  process(id, `<startEvent id="${id}_start"/>`, job(`${id}_work`), flows(`${id}_start ${id}_work`));

/** A diagram with shapes for these elements, and no edges. */
export const diagram = (root: string, ...ids: string[]): string =>
  `<di:BPMNDiagram id="${root}_own"><di:BPMNPlane bpmnElement="${root}">${ids
    .map(
      (id, at) =>
        `<di:BPMNShape bpmnElement="${id}"><dc:Bounds x="${at * 150}" y="0" width="80" height="80"/></di:BPMNShape>`,
    )
    .join("")}</di:BPMNPlane></di:BPMNDiagram>`;

const TIMER = "<timerEventDefinition><timeDuration>P999D</timeDuration></timerEventDefinition>";

/** A sub-process with a loop and a boundary event, an event sub-process, and a compensation handler. */
export const nested = (id: string): string =>
  process(
    id,
    '<startEvent id="start"/><endEvent id="end"/><endEvent id="expired"/>',
    job("reserve"),
    '<boundaryEvent id="undo" attachedToRef="reserve"><compensateEventDefinition/></boundaryEvent>',
    job("release", 'isForCompensation="true"'),
    `<subProcess id="review" name="Review"><startEvent id="begin"/>${job("check")}${job("remind")}`,
    `<boundaryEvent id="slow" attachedToRef="check" cancelActivity="false">${TIMER}</boundaryEvent>`,
    '<exclusiveGateway id="again" default="again-done"/><endEvent id="done"/>',
    '<sequenceFlow id="again-check" sourceRef="again" targetRef="check"><conditionExpression>=repeat</conditionExpression></sequenceFlow>',
    `${flows("begin check again done", "slow remind")}</subProcess>`,
    `<boundaryEvent id="late" attachedToRef="review">${TIMER}</boundaryEvent>`,
    `<subProcess id="cleanup" name="Cleanup" triggeredByEvent="true"><startEvent id="old">${TIMER}</startEvent>`,
    `${job("purge")}${flows("old purge")}</subProcess>`,
    flows("start reserve review end", "late expired"),
    '<association id="undo-release" sourceRef="undo" targetRef="release" associationDirection="One"/>',
  );

/** bpmn-auto-layout 1.3 throws on this graph, in either order of its flows. */
export const tangled = (id: string): string =>
  process(
    id,
    '<startEvent id="start"/><exclusiveGateway id="merge"/>',
    ...["a", "b", "c", "d", "e"].map((it) => job(it)),
    flows("start a", "start b", "start c", "a d", "c merge", "c e", "start d", "merge b", "a a"),
  );

/** The decision `ID` needs the input `amount` and the decision `ID-base`. `version` is the date in the namespace. */
export const decisions = (id: string, version: string): string =>
  `<definitions xmlns="https://www.omg.org/spec/DMN/${version}/MODEL/" id="file-${id}" name="Prices" namespace="http://skep.example">
<decision id="${id}" name="Price"><variable name="price"/>
<informationRequirement><requiredDecision href="#${id}-base"/></informationRequirement>
<informationRequirement><requiredInput href="#amount"/></informationRequirement>
<literalExpression><text>base * 10</text></literalExpression></decision>
<decision id="${id}-base" name="Base"><variable name="base"/>
<informationRequirement><requiredInput href="#amount"/></informationRequirement>
<literalExpression><text>4</text></literalExpression></decision>
<inputData id="amount" name="amount"><variable name="amount"/></inputData>
<decisionService id="pricing" name="Pricing"><outputDecision href="#${id}"/></decisionService>
</definitions>`;
