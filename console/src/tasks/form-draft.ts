/** Reads the edits of a form for a draft, and puts them back. */
import type { Form, FormFieldRegistry } from "@bpmn-io/form-js-viewer";
import { isInexact } from "../json.ts";
import type { Baseline } from "./baseline.ts";
import { isFileKey } from "./document-fields.tsx";
import { domIdOf, editablePaths, keyedInstances } from "./field-instances.ts";
import { afterPaint } from "./paint.ts";
import { type Path, type Tree, valueAt } from "./paths.ts";

export interface FormEdits {
  /** The form's data for each edited variable. */
  values: [name: string, value: unknown][];
  /** The variables that have an editable field, edited or not. Drafts of earlier releases lack it. */
  editable?: string[];
  /** See `Baseline`. */
  removed: Path[];
  cleared: [Path, unknown][];
  /** Typed numbers that the form's data has only rounded, by value path. */
  digits: [path: string, text: string][];
  /** Files were chosen, which a draft cannot hold. */
  hasFiles: boolean;
}

function instancesOf(form: Form, type: string) {
  const fields = form.get("formFieldRegistry") as FormFieldRegistry;
  return keyedInstances(form).filter(({ id }) => fields.get(id).type === type);
}

/** The number inputs by value path. */
function numberInputs(form: Form): Map<string, HTMLInputElement> {
  const inputs = instancesOf(form, "number").flatMap((instance) => {
    const { valuePath } = instance;
    const input = document.getElementById(domIdOf(form, instance));
    return input instanceof HTMLInputElement ? [[JSON.stringify(valuePath), input] as const] : [];
  });
  return new Map(inputs);
}

/** Nothing if the form is as it was opened. */
function readEdits({ form, baseline, locked }: Tracking): FormEdits | undefined {
  const initial = baseline.initial() as Tree;
  let hasFiles = false;
  const withoutFiles = (value: unknown, path: Path): unknown => {
    if (isFileKey(value)) {
      hasFiles = true;
      return valueAt(initial, baseline.original(path)) ?? null;
    }
    if (Array.isArray(value)) return value.map((it, at) => withoutFiles(it, [...path, at]));
    if (typeof value !== "object" || value === null) return value;
    const members = Object.entries(value);
    return Object.fromEntries(
      members.map(([name, it]) => [name, withoutFiles(it, [...path, name])]),
    );
  };
  const data = withoutFiles(form._getState().data, []) as Tree;
  const digits = [...numberInputs(form)]
    .map(([path, input]): [string, string] => [path, input.value.trim()])
    .filter(([, text]) => isInexact(text.replace(/^(-?)\./, "$10.")));
  const paths: Path[] = [...baseline.removed, ...digits.map(([path]) => JSON.parse(path))];
  // The form computes these again.
  const computed = new Set(instancesOf(form, "expression").map((it) => it.valuePath.join(".")));
  const values = Object.entries(data).filter(
    ([name, value]) =>
      paths.some(([first]) => first === name) ||
      (!computed.has(name) && JSON.stringify(value) !== JSON.stringify(initial[name])),
  );
  if (values.length === 0 && !hasFiles) return undefined;
  const cleared = baseline.cleared.filter(([[first]]) => values.some(([name]) => name === first));
  const editable = [...new Set(editablePaths(form, locked).map(([name]) => String(name)))];
  return { values, editable, removed: [...baseline.removed], cleared, digits, hasFiles };
}

interface Tracking {
  form: Form;
  baseline: Baseline;
  /** The ids of the read-only field instances. */
  locked: ReadonlySet<string>;
  container: HTMLElement;
  signal: AbortSignal;
  /** The edits to start with. */
  restored: FormEdits | undefined;
  onEdit: (edits: FormEdits | undefined) => void;
}

/** Call it before the schema is imported. Only changes after an action of the user are reported. */
export function trackEdits(tracking: Tracking): void {
  const { form, baseline, container, signal, restored, onEdit } = tracking;
  let hasActed = false;
  const report = () => {
    if (hasActed && !signal.aborted) onEdit(readEdits(tracking));
  };
  for (const type of ["input", "change", "keydown", "mousedown", "click"]) {
    const act = (event: Event) => {
      hasActed ||= event.isTrusted || type === "click" || type === "change";
    };
    container.addEventListener(type, act, { capture: true, signal });
  }
  // Digits beyond a number's precision change no data.
  container.addEventListener("input", report, { signal });
  // The viewer stops at a listener that returns a value, and the inputs follow the data only with the next render.
  form.on("changed", () => {
    report();
    afterPaint().then(report);
  });
  if (!restored) return;
  form.on("import.done", ({ error }: { error?: unknown }) => {
    if (error) return;
    baseline.removed.push(...restored.removed);
    baseline.cleared.push(...restored.cleared);
    const values = structuredClone(Object.fromEntries(restored.values));
    form._setState({ data: { ...form._getState().data, ...values } });
    const pending = new Map(restored.digits);
    const retype = () => {
      for (const [path, input] of numberInputs(form)) {
        const text = pending.get(path);
        if (text === undefined) continue;
        pending.delete(path);
        input.value = text;
        input.dispatchEvent(new Event("input"));
      }
    };
    // Fields register in an effect.
    form.on("formFieldInstance.added", () => void (pending.size > 0 && queueMicrotask(retype)));
  });
}
