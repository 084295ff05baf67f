/** What a form displays of the stored variables, and how it follows a change of them. */
import {
  type Form,
  type FormFieldRegistry,
  getSchemaVariables,
  runExpressionEvaluation,
} from "@bpmn-io/form-js-viewer";
import type { Change } from "../conflicts/resolver.ts";
import { children, isSameJson } from "../json.ts";
import type { Baseline } from "./baseline.ts";
import type { ExpressionPasses } from "./expression-passes.ts";
import { jsonReader, type Path, setValue, startsWith, valueAt, withJson } from "./paths.ts";
import { domIdOf, type FieldInstance, keyedInstances } from "./read-form.ts";

interface Component {
  type?: string;
  key?: string;
  path?: string;
  isRepeating?: boolean;
  components?: Component[];
}

/** The path of each field. A list is one value. */
function fieldPaths({ type, key, path, isRepeating, components = [] }: Component): Path[] {
  if (key) return type === "expression" ? [] : [key.split(".")];
  const prefix = path ? path.split(".") : [];
  if (isRepeating && path) return [prefix];
  return components.flatMap(fieldPaths).map((it) => [...prefix, ...it]);
}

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
    private readonly form: Form,
    private readonly baseline: Baseline,
    schema: string,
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
   * Shows the current values where they differ from the stored ones, and returns those changes with the new stored
   * text. An edited value stays: its change is a conflict.
   */
  refresh(stored: string, current: string): { stored: string; changes: Change[] } {
    const [before, now] = [jsonReader(stored), jsonReader(current)];
    const { data, initialData } = structuredClone(pick(this.form._getState()));
    const initial = this.baseline.initial();
    const changed = (path: Path): Path[] => {
      const [old, next] = [before(path), now(path)];
      if (isSameJson(old, next)) return [];
      const isEdited =
        JSON.stringify(valueAt(data, path)) !== JSON.stringify(valueAt(initial, path));
      if (!isEdited) return [path];
      if (this.fields.some((field) => startsWith(path, field))) return [];
      const members = [old, next].flatMap((it) =>
        it?.[0] === "{" ? [...children(it).keys()] : [],
      );
      return [...new Set(members)].flatMap((name) => changed([...path, name]));
    };
    const paths = this.paths.flatMap(changed);
    if (paths.length === 0) return { stored, changes: [] };
    const next = paths.reduce((json, path) => withJson(json, path, now(path)), stored);
    const initialized = this.form._getInitializedFieldData(JSON.parse(next));
    for (const path of paths) {
      for (const it of [data, initialData]) {
        setValue(it, path, structuredClone(valueAt(initialized, path)));
      }
    }
    this.baseline.replaced(paths);
    (this.form.get("expressionLoopPreventer") as ExpressionPasses).reset();
    this.form._setState({ data, initialData });
    const changes = paths.map((it) => ({
      name: it.join("."),
      opened: before(it),
      current: now(it),
    }));
    return { stored: next, changes };
  }

  /** The stored values that their fields cannot show, wholly or in part, each with its name. */
  unshown(stored: string): [name: string, json: string][] {
    const [read, initial] = [jsonReader(stored), this.baseline.initial()];
    const fields = this.form.get("formFieldRegistry") as FormFieldRegistry;
    return keyedInstances(this.form).flatMap((instance): [string, string][] => {
      const { type } = fields.get(instance.id);
      const path = this.baseline.original(instance.valuePath);
      const [json, shown] = [read(path), valueAt(initial, path)];
      if (!json || ["null", '""', "[]"].includes(json)) return [];
      if (type === "filepicker" || type === "expression") return [];
      // The date picker drops a date that it does not offer.
      const date = document.getElementById(`${domIdOf(this.form, instance)}-date`);
      const isDropped = date instanceof HTMLInputElement && date.value === "";
      const isLost = Array.isArray(shown)
        ? json[0] !== "[" || shown.length < children(json).size
        : shown === null || shown === "" || (type === "checkbox" && json !== String(shown));
      const isUnshown =
        isLost ||
        lacksOption(this.form, instance, shown) ||
        (isDropped && !this.baseline.isTouched(instance.valuePath));
      return isUnshown ? [[instance.valuePath.join("."), json]] : [];
    });
  }
}

/** Whether computed options lack a value. The viewer clears such a value only in an editable field. */
function lacksOption(form: Form, instance: FieldInstance, value: unknown): boolean {
  const field = (form.get("formFieldRegistry") as FormFieldRegistry).get(instance.id);
  const { values, valuesKey, valuesExpression } = field;
  if (valuesKey === undefined && (values !== undefined || !valuesExpression)) return false;
  const options: unknown =
    valuesKey === undefined
      ? runExpressionEvaluation(
          form.get("expressionLanguage"),
          valuesExpression,
          instance.expressionContextInfo,
        )
      : form._getState().initialData[valuesKey];
  const offered = new Set(
    (Array.isArray(options) ? options : []).map((it) => JSON.stringify(it?.value ?? it)),
  );
  return [value].flat().some((it) => !offered.has(JSON.stringify(it)));
}

/** The rest of the state cannot be cloned. */
const pick = ({ data, initialData }: ReturnType<Form["_getState"]>) => ({ data, initialData });
