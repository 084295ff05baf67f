/** Processes for the tests of the instance page: collapsed sub-processes, events and boundary events. */
import { forEach, line, task } from "./models.ts";

type Node = ReturnType<typeof task>;

const shape = (id: string, x: number, y: number, width: number, height: number) =>
  `<bpmndi:BPMNShape id="${id}_di" bpmnElement="${id}"><dc:Bounds x="${x}" y="${y}" width="${width}" height="${height}"/></bpmndi:BPMNShape>`;

const append = (xml: string, closingTag: string, more: string) =>
  xml.replace(closingTag, more + closingTag);

/** Adds the plane of a collapsed sub-process that was made with `forEach`. */
export const withPlane = (xml: string, subProcess: string, inner: string): string =>
  append(
    xml,
    "</bpmn:definitions>",
    `<bpmndi:BPMNDiagram id="${subProcess}_diagram"><bpmndi:BPMNPlane id="${subProcess}_plane_di" bpmnElement="${subProcess}">${shape(`${subProcess}-start`, 100, 102, 36, 36)}${shape(inner, 200, 80, 120, 80)}</bpmndi:BPMNPlane></bpmndi:BPMNDiagram>`,
  );

/** Runs `inner` for each of `items`, in the collapsed sub-process "Each". */
export const eachItem = (process: string, inner: Node, before: Node[] = [], after: Node[] = []) =>
  withPlane(
    line(process, process, [...before, forEach("each", "Each", "items", inner), ...after]),
    "each",
    inner.id,
  );

export const timer = (id: string, name: string, duration: string): Node => ({
  id,
  name,
  xml: `<bpmn:intermediateCatchEvent id="${id}" name="${name}"><bpmn:timerEventDefinition><bpmn:timeDuration>${duration}</bpmn:timeDuration></bpmn:timerEventDefinition></bpmn:intermediateCatchEvent>`,
});

/** Needs `withMessage`. */
export const receive = (id: string, name: string): Node => ({
  id,
  name,
  xml: `<bpmn:receiveTask id="${id}" name="${name}" messageRef="message"/>`,
});

/** Declares the message of `receive`, with the correlation key `order`. */
export const withMessage = (xml: string, name: string): string =>
  xml.replace(
    "<bpmn:process ",
    `<bpmn:message id="message" name="${name}"><bpmn:extensionElements><zeebe:subscription correlationKey="=order"/></bpmn:extensionElements></bpmn:message><bpmn:process `,
  );

/** Adds an error boundary event to a top-level activity, followed by the task "Handle". */
export const withErrorHandler = (xml: string, activity: string, code: string): string =>
  append(
    xml.replace("<bpmn:process ", `<bpmn:error id="error" errorCode="${code}"/><bpmn:process `),
    "</bpmn:process>",
    `<bpmn:boundaryEvent id="caught" name="Declined" attachedToRef="${activity}"><bpmn:errorEventDefinition errorRef="error"/></bpmn:boundaryEvent>${task("handle", "Handle").xml}<bpmn:sequenceFlow id="to-handle" sourceRef="caught" targetRef="handle"/>`,
  );
