/** In a file of its own, so that pages without a form do not load it. */
export { Form } from "@bpmn-io/form-js-viewer";
export { Uploads } from "../documents/upload.ts";
export { Baseline } from "./baseline.ts";
export { registerDatetimeField } from "./datetime-field.ts";
export { Displayed } from "./displayed.ts";
export { registerDocumentFields } from "./document-fields.tsx";
export { addDropdownRoles } from "./dropdown-roles.ts";
export { EXPRESSION_MODULE } from "./expression-passes.ts";
export { trackEdits } from "./form-draft.ts";
export { FormWording } from "./form-wording.ts";
export { revealInvalid } from "./invalid-fields.ts";
export { afterPaint } from "./paint.ts";
export { readForm } from "./read-form.ts";
export { enforceReadOnly } from "./read-only.ts";
export { Typing } from "./typing.ts";

import "@bpmn-io/form-js-viewer/dist/assets/form-js.css";
