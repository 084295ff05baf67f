/** In a file of its own, so that pages without a form do not load it. */
export { Form } from "@bpmn-io/form-js-viewer";
export { registerDocumentFields } from "./document-fields.tsx";

import "@bpmn-io/form-js-viewer/dist/assets/form-js.css";
