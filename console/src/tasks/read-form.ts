/** Validates a form, uploads its files and reads its values. */
import type { Form, FormFieldRegistry } from "@bpmn-io/form-js-viewer";
import type { Uploads } from "../documents/upload.ts";
import type { Baseline } from "./baseline.ts";
import type { Filled } from "./changes.ts";
import { NO_FILES, type Path, submission } from "./submission.ts";

type Tree = { [name: string]: unknown };

export interface FieldInstances {
  getAllKeyed(): { id: string; valuePath: Path; indexes?: Record<string, number> }[];
}

function markIfEmpty(data: Tree | undefined, [name = "", ...rest]: Path): void {
  if (rest.length > 0) markIfEmpty(data?.[name] as Tree | undefined, rest);
  else if (data?.[name] === null) data[name] = NO_FILES;
}

/** The viewer commits a date or time in an effect, which runs after the frame in which its input lost the focus. */
export const afterPaint = (): Promise<void> =>
  new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));

/** A group with an invalid field is marked too, and a field's first control may be hidden. */
function focusInvalidField(container: HTMLElement): void {
  const controls =
    ".fjs-has-errors:not(:has(.fjs-has-errors)) :is(input, textarea, button, [tabindex])";
  for (const control of container.querySelectorAll<HTMLElement>(controls)) {
    control.focus();
    if (document.activeElement === control) return;
  }
}

export async function readForm(
  form: Form,
  stored: string,
  baseline: Baseline,
  container: HTMLElement,
  uploads: Uploads,
): Promise<Filled | undefined> {
  await afterPaint();
  const { data: entered, errors, files } = form.submit();
  if (Object.keys(errors).length > 0) {
    await afterPaint();
    focusInvalidField(container);
    return undefined;
  }
  // The viewer still owns the values, and needs them unchanged for a retry.
  const data = JSON.parse(JSON.stringify(entered));
  const instances = (form.get("formFieldInstanceRegistry") as FieldInstances).getAllKeyed();
  const fields = form.get("formFieldRegistry") as FormFieldRegistry;
  for (const { id, valuePath } of instances) {
    if (fields.get(id).type === "filepicker") markIfEmpty(data, valuePath);
  }
  await uploads.resolve(data, files);
  const inputs = container.querySelectorAll<HTMLInputElement>(".fjs-form-field-number input");
  const initial = baseline.initial();
  const paths = instances.map((it) => it.valuePath);
  const variables = submission({
    stored,
    initial,
    submitted: data,
    removed: baseline.removed,
    fields: paths,
    typed: [...inputs].map((it) => it.value.trim().replace(/^(-?)\./, "$10.")),
  });
  return { stored, initial: JSON.stringify(initial), variables, fields: paths };
}
