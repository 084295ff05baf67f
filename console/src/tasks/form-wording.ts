/** Describes variables by the labels and options of an open form. */
import {
  buildExpressionContext,
  type FeelersTemplating,
  type Form,
  runExpressionEvaluation,
} from "@bpmn-io/form-js-viewer";
import type { Wording } from "../conflicts/notice.tsx";
import { many } from "../format.ts";
import { children } from "../json.ts";
import { type Binding, type Component, labelOf } from "./form-schema.ts";
import { type Path, startsWith } from "./paths.ts";
import { isEmptyJson, nameText, valueText } from "./value-text.ts";

/** Of a longer list, only the rows that differ are shown. */
const ROWS_MAX = 3;

/** The options of a choice field. `context` is that of its instance. */
export function optionsOf(form: Form, field: Component, context: object): unknown[] {
  const { values, valuesKey, valuesExpression } = field;
  const computed = () =>
    valuesExpression &&
    runExpressionEvaluation(form.get("expressionLanguage"), valuesExpression, context);
  const options: unknown =
    valuesKey === undefined ? (values ?? computed()) : form._getState().initialData[valuesKey];
  return Array.isArray(options) ? options : [];
}

export class FormWording implements Wording {
  constructor(
    private readonly form: Form,
    private readonly bindings: readonly Binding[],
  ) {}

  label(name: string): string {
    return this.labelAt(name.split("."));
  }

  /** With the labels of its groups and lists, and its row: `Lines, row 6, Account`. */
  labelAt(path: Path): string {
    const binding = this.bindingAt(path.filter((it) => typeof it === "string"));
    if (!binding) return path.map((it) => nameText(it)).join(", ");
    const rows = path.filter((it) => typeof it === "number");
    const outer = binding.ancestors.flatMap((it) => {
      const row = it.isRepeating ? rows.shift() : undefined;
      return row === undefined
        ? this.evaluated(it) || []
        : [this.evaluated(it) || nameText(it.path), `row ${row + 1}`];
    });
    return [...outer, this.ownLabel(binding.path)].join(", ");
  }

  texts(name: string, versions: readonly (string | undefined)[]): string[] {
    const path = name.split(".");
    const all = versions.map((it) => this.lines(path, it));
    const isLong = this.bindingAt(path)?.component.isRepeating && all.some((it) => it[ROWS_MAX]);
    const common = new Set(isLong ? all[0]?.filter((it) => all.every((v) => v.includes(it))) : []);
    const rest = common.size > 0 ? [many(common.size, "unchanged row")] : [];
    return all.map((lines) => [...lines.filter((it) => !common.has(it)), ...rest].join("\n"));
  }

  /** One line for each row of a list, or each member of a group. */
  private lines(path: Path, json: string | undefined): string[] {
    const field = this.bindingAt(path)?.component;
    const isGroup = !field?.key && this.bindings.some((it) => startsWith(it.path, path));
    if (!isGroup || json === undefined || isEmptyJson(json) || !/^[[{]/.test(json))
      return [valueText(json, field, field && optionsOf(this.form, field, this.context))];
    return [...children(json)].map(([name, it]) =>
      json[0] === "["
        ? `Row ${Number(name) + 1}: ${this.lines(path, it).join(", ")}`
        : `${this.ownLabel([...path, name])}: ${this.lines([...path, name], it).join("; ")}`,
    );
  }

  private bindingAt(path: Path): Binding | undefined {
    return this.bindings.find((it) => it.path.length === path.length && startsWith(it.path, path));
  }

  private ownLabel(path: Path): string {
    const component = this.bindingAt(path)?.component;
    return (component && this.evaluated(component)) || nameText(path.at(-1));
  }

  private evaluated(component: Component): string {
    const templating = this.form.get("templating") as FeelersTemplating;
    const label = labelOf(component);
    if (!templating.isTemplate(label)) return label.trim();
    return String(templating.evaluate(label, buildExpressionContext(this.context)) ?? "").trim();
  }

  /** The context of an expression outside of all groups and lists. */
  private get context(): object {
    const { data } = this.form._getState();
    return { data, this: data, parent: null, i: [] };
  }
}
