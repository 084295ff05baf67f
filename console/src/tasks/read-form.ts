/** Validates a form, uploads its files and reads its values. */
import type { Form, FormFieldRegistry } from "@bpmn-io/form-js-viewer";
import type { Uploads } from "../documents/upload.ts";
import type { Baseline } from "./baseline.ts";
import type { Filled } from "./changes.ts";
import { settled } from "./expression-passes.ts";
import { afterPaint } from "./paint.ts";
import { createValue, type Path, setValue, type Tree, valueAt } from "./paths.ts";
import { NO_FILES, submission } from "./submission.ts";
import type { Typing } from "./typing.ts";

export interface FieldInstance {
  id: string;
  instanceId: string;
  valuePath: Path;
  indexes?: Record<string, number>;
  expressionContextInfo: object;
}

const registryOf = (form: Form) =>
  form.get("formFieldInstanceRegistry") as Record<"getAll" | "getAllKeyed", () => FieldInstance[]>;

/** The visible fields that have a value, once for each row of a list. */
export const keyedInstances = (form: Form): FieldInstance[] => registryOf(form).getAllKeyed();

/**
 * The paths of the lists in which the user added or removed rows. Gives them all their rows in `submitted`: the viewer
 * omits a row without a submitted field, and a list without such rows.
 */
function completeResizedLists({ form, baseline }: Parts, submitted: Tree): Path[] {
  const fields = form.get("formFieldRegistry") as FormFieldRegistry;
  const [{ data }, initial] = [form._getState(), baseline.initial()];
  const removedFrom = new Set(baseline.removed.map((row) => row.slice(0, -1).join(".")));
  const resized: Path[] = [];
  for (const { id, valuePath: path } of registryOf(form).getAll()) {
    const rows = fields.get(id)?.isRepeating && valueAt(data, path);
    if (!Array.isArray(rows)) continue;
    const before = valueAt(initial, baseline.original(path));
    const hasSameLength = rows.length === (Array.isArray(before) ? before.length : 0);
    if (hasSameLength && !removedFrom.has(path.join("."))) continue;
    const own = valueAt(submitted, path);
    createValue(
      submitted,
      path,
      rows.map((_, at) => valueAt(own, [at]) ?? {}),
    );
    resized.push(path);
  }
  return resized;
}

/** The viewer builds it from the same parts. */
export const domIdOf = (form: Form, { id, indexes = {} }: FieldInstance): string =>
  [`fjs-form-${form._id}-${id}`, ...Object.values(indexes)].join("_");

/** A group with an invalid field is marked too, and a field's first control may be hidden. */
function focusInvalidField(container: HTMLElement): void {
  const controls =
    ".fjs-has-errors:not(:has(.fjs-has-errors)) :is(input, textarea, button, [tabindex])";
  for (const control of container.querySelectorAll<HTMLElement>(controls)) {
    control.focus();
    if (document.activeElement === control) return;
  }
}

export interface Parts {
  form: Form;
  baseline: Baseline;
  container: HTMLElement;
  uploads: Uploads;
  typing: Typing;
  /** The ids of the read-only field instances. */
  locked: ReadonlySet<string>;
}

/** Nothing if the form shows an error at a field. Throws if typed text is not its field's value. */
export async function readForm(parts: Parts, stored: string): Promise<Filled | undefined> {
  const { form, baseline, container, uploads, typing, locked } = parts;
  const focused = document.activeElement;
  // A date or time is committed when its input loses the focus.
  if (focused instanceof HTMLInputElement && container.contains(focused)) focused.blur();
  await settled(form);
  const faults = typing.faults();
  if (faults.length > 0) throw new Error(faults.map((it) => it.message).join("\n"));
  const { data: entered, errors, files } = form.submit();
  if (Object.keys(errors).length > 0) {
    await afterPaint();
    focusInvalidField(container);
    return undefined;
  }
  // The viewer still owns the values, and needs them unchanged for a retry.
  const data = JSON.parse(JSON.stringify(entered));
  const instances = keyedInstances(form);
  const fields = form.get("formFieldRegistry") as FormFieldRegistry;
  for (const { id, valuePath } of instances) {
    const isEmpty = fields.get(id).type === "filepicker" && valueAt(data, valuePath) === null;
    if (isEmpty) setValue(data, valuePath, NO_FILES);
  }
  const resized = completeResizedLists(parts, data);
  await uploads.resolve(data, files);
  const inputs = container.querySelectorAll<HTMLInputElement>(".fjs-form-field-number input");
  const initial = baseline.initial();
  const paths = instances.map((it) => it.valuePath);
  const readOnly = instances.filter((it) => locked.has(it.instanceId));
  // A checkbox has no empty state: leaving it unchecked is an answer.
  const answered = instances.filter(
    (it) =>
      !locked.has(it.instanceId) &&
      (fields.get(it.id).type === "checkbox" || baseline.isTouched(it.valuePath)),
  );
  const variables = submission({
    stored,
    initial,
    submitted: data,
    removed: baseline.removed,
    resized,
    fields: paths,
    readOnly: readOnly.map((it) => it.valuePath),
    answered: answered.map((it) => it.valuePath),
    typed: [...inputs].map((it) => it.value.trim().replace(/^(-?)\./, "$10.")),
  });
  return { stored, initial: JSON.stringify(initial), variables, fields: paths };
}
