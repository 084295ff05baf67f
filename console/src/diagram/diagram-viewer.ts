/** In a file of its own, so that pages without a diagram do not load it. */
export { default as Viewer } from "bpmn-js/lib/NavigatedViewer";
// @ts-expect-error the package exports its types under another path
export { BpmnModdle } from "bpmn-moddle";

import "bpmn-js/dist/assets/diagram-js.css";
import "bpmn-js/dist/assets/bpmn-js.css";
