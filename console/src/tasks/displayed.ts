/** What a form displays of the stored variables, and how it follows a change of them. */
import { type Form, type FormFieldRegistry, getSchemaVariables } from "@bpmn-io/form-js-viewer";
import type { Change } from "../conflicts/resolver.ts";
import { children, isSameJson } from "../json.ts";
import { type ExpressionPasses, settled } from "./expression-passes.ts";
import { domIdOf, editablePaths, type FieldInstance, keyedInstances } from "./field-instances.ts";
import { bindingsOf, type Component, isSingleField } from "./form-schema.ts";
import { optionsOf } from "./form-wording.ts";
import { jsonReader, type Path, setValue, startsWith, valueAt, withJson } from "./paths.ts";
import type { Parts } from "./read-form.ts";

/** The path of each field. A list is one value. */
const fieldPaths = (root: Component): Path[] =>
  bindingsOf(root)
    .filter(
      (it) =>
        isSingleField(it) ||
        (it.component.isRepeating && !it.ancestors.some((outer) => outer.isRepeating)),
    )
    .map((it) => it.path);

const withoutBindings = ({ key: _, path: __, components, ...rest }: Component): Component => ({
  ...rest,
  ...(components && { components: components.map(withoutBindings) }),
});

/** The viewer does not report the variables that an expression reaches through these names. */
const QUALIFIED = /\b_?(?:this|parent)_?\.(?!_?parent_?\.)([\p{L}\p{N}_]+)/gu;

export class Displayed {
  private readonly fields: Path[];
  /** The paths of the fields, and the variables that texts, tables, conditions and options read. */
  private readonly paths: Path[];

  constructor(
    private readonly parts: Pick<Parts, "form" | "baseline" | "locked">,
    schema: string,
    /** The stored variables that the form shows, as one JSON object. */
    public stored: string,
  ) {
    const root: Component = JSON.parse(schema);
    const qualified = [...schema.matchAll(QUALIFIED)].map(([, name = ""]) => name);
    const read = new Set([...getSchemaVariables(withoutBindings(root)), ...qualified]);
    this.fields = fieldPaths(root);
    const others = this.fields.filter(([name]) => !read.has(String(name)));
    this.paths = [...[...read].map((name) => [name]), ...others];
  }

  get variables(): string[] {
    return [...new Set(this.paths.map(([name]) => String(name)))];
  }

  /**
   * Shows the current values where they differ from the stored ones, and returns those changes. An editable field keeps
   * its value, even if the user has not touched it: its change is a conflict.
   */
  refresh(current: string): Change[] {
    const { form, baseline, locked } = this.parts;
    const [before, now] = [jsonReader(this.stored), jsonReader(current)];
    const [{ data }, initial] = [form._getState(), baseline.initial()];
    const isRowGone = (path: Path) =>
      path.some((step, at) => typeof step === "number" && now(path.slice(0, at + 1)) === undefined);
    const contested = editablePaths(form, locked).filter(
      (it) => !isSameJson(before(it), now(it)) || isRowGone(it),
    );
    const changed = (path: Path): Path[] => {
      const [old, next] = [before(path), now(path)];
      if (isSameJson(old, next)) return [];
      const isEdited =
        JSON.stringify(valueAt(data, path)) !== JSON.stringify(valueAt(initial, path));
      if (!isEdited && !contested.some((it) => startsWith(it, path))) return [path];
      if (this.fields.some((field) => startsWith(path, field))) return [];
      const members = [old, next].flatMap((it) =>
        it?.[0] === "{" ? [...children(it).keys()] : [],
      );
      return [...new Set(members)].flatMap((name) => changed([...path, name]));
    };
    const paths = this.paths.flatMap(changed);
    this.show(paths.map((it) => [it, now(it)]));
    return paths.map((it) => ({ name: it.join("."), opened: before(it), current: now(it) }));
  }

  /**
   * Replaces the user's values with the current ones, at the user's request, so that the form computes and validates with
   * them. Returns whether that has revealed further fields, or cleared or hidden another edit.
   */
  async adopt(changes: readonly Change[]): Promise<boolean> {
    const { form } = this.parts;
    const values = changes.map((it) => [it.name.split("."), it.current] as const);
    const visible = new Set(keyedInstances(form).map((it) => it.id));
    const replaced = values.map(([path]) => path);
    const edits = this.editsOutside(replaced);
    this.show(values);
    await settled(form);
    const kept = new Set(this.editsOutside(replaced));
    const isLost = edits.some((it) => !kept.has(it));
    return isLost || keyedInstances(form).some((it) => !visible.has(it.id));
  }

  /** The path and value of each edited field that is visible, as JSON texts. */
  private editsOutside(paths: readonly Path[]): string[] {
    const { form, baseline, locked } = this.parts;
    const [{ data }, initial] = [form._getState(), baseline.initial()];
    const entry = (of: unknown, path: Path) => JSON.stringify([path, valueAt(of, path)]);
    const edited = editablePaths(form, locked).filter(
      (it) => !paths.some((path) => startsWith(it, path)) && entry(data, it) !== entry(initial, it),
    );
    return edited.map((it) => entry(data, it));
  }

  private show(values: readonly (readonly [Path, json: string | undefined])[]): void {
    if (values.length === 0) return;
    const { form, baseline } = this.parts;
    const { data, initialData } = structuredClone(pick(form._getState()));
    this.stored = values.reduce((all, [path, json]) => withJson(all, path, json), this.stored);
    const initialized = form._getInitializedFieldData(JSON.parse(this.stored));
    for (const [path] of values) {
      for (const it of [data, initialData]) {
        setValue(it, path, structuredClone(valueAt(initialized, path)));
      }
    }
    baseline.replaced(values.map(([path]) => path));
    (form.get("expressionLoopPreventer") as ExpressionPasses).reset();
    form._setState({ data, initialData });
  }

  /** The stored values that their fields cannot show, wholly or in part. */
  unshown(): [path: Path, json: string][] {
    const { form, baseline } = this.parts;
    const [read, initial] = [jsonReader(this.stored), baseline.initial()];
    const fields = form.get("formFieldRegistry") as FormFieldRegistry;
    return keyedInstances(form).flatMap((instance): [Path, string][] => {
      const { type } = fields.get(instance.id);
      const path = baseline.original(instance.valuePath);
      const [json, shown] = [read(path), valueAt(initial, path)];
      if (!json || ["null", '""', "[]"].includes(json)) return [];
      if (type === "filepicker" || type === "expression") return [];
      // The date picker drops a date that it does not offer.
      const date = document.getElementById(`${domIdOf(form, instance)}-date`);
      const isDropped = date instanceof HTMLInputElement && date.value === "";
      const isLost = Array.isArray(shown)
        ? json[0] !== "[" || shown.length < children(json).size
        : shown === null || shown === "" || (type === "checkbox" && json !== String(shown));
      const isUnshown =
        isLost ||
        lacksOption(form, instance, shown) ||
        (isDropped && !baseline.isTouched(instance.valuePath));
      return isUnshown ? [[instance.valuePath, json]] : [];
    });
  }
}

/** Whether computed options lack a value. The viewer clears such a value only in an editable field. */
function lacksOption(form: Form, instance: FieldInstance, value: unknown): boolean {
  const field = (form.get("formFieldRegistry") as FormFieldRegistry).get(instance.id);
  const { values, valuesKey, valuesExpression } = field;
  if (valuesKey === undefined && (values !== undefined || !valuesExpression)) return false;
  const offered = new Set(
    optionsOf(form, field, instance.expressionContextInfo).map((it) =>
      JSON.stringify((it as { value?: unknown } | null)?.value ?? it),
    ),
  );
  return [value].flat().some((it) => !offered.has(JSON.stringify(it)));
}

/** The rest of the state cannot be cloned. */
const pick = ({ data, initialData }: ReturnType<Form["_getState"]>) => ({ data, initialData });
