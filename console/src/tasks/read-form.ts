/** Validates a form, uploads its files and reads its values. */
import type { Form, FormFieldRegistry } from "@bpmn-io/form-js-viewer";
import type { Uploads } from "../documents/upload.ts";
import type { Baseline } from "./baseline.ts";
import type { Filled } from "./changes.ts";
import { settled } from "./expression-passes.ts";
import { allInstances, editablePaths, keyedInstances } from "./field-instances.ts";
import { createValue, type Path, setValue, type Tree, valueAt } from "./paths.ts";
import { NO_FILES, submission } from "./submission.ts";
import type { Typing } from "./typing.ts";

/**
 * The paths of the lists in which the user added or removed rows. Gives them all their rows in `submitted`: the viewer
 * omits a row without a submitted field, and a list without such rows.
 */
function completeResizedLists({ form, baseline }: Parts, submitted: Tree): Path[] {
  const fields = form.get("formFieldRegistry") as FormFieldRegistry;
  const [{ data }, initial] = [form._getState(), baseline.initial()];
  const removedFrom = new Set(baseline.removed.map((row) => row.slice(0, -1).join(".")));
  const resized: Path[] = [];
  for (const { id, valuePath: path } of allInstances(form)) {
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

export interface Parts {
  form: Form;
  baseline: Baseline;
  container: HTMLElement;
  uploads: Uploads;
  typing: Typing;
  /** The ids of the read-only field instances. */
  locked: ReadonlySet<string>;
}

/** Nothing if a field is invalid. Throws if typed text is not its field's value. */
export async function readForm(parts: Parts, stored: string): Promise<Filled | undefined> {
  const { form, baseline, container, uploads, typing, locked } = parts;
  const focused = document.activeElement;
  // A date or time is committed when its input loses the focus.
  if (focused instanceof HTMLInputElement && container.contains(focused)) focused.blur();
  await settled(form);
  const faults = typing.faults();
  if (faults.length > 0) throw new Error(faults.map((it) => it.message).join("\n"));
  const { data: entered, errors, files } = form.submit();
  if (Object.keys(errors).length > 0) return undefined;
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
  const editable = editablePaths(form, locked);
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
  return { stored, initial: JSON.stringify(initial), variables, fields: paths, editable };
}
