/** What the console reads from a form's schema, without the viewer. */
import type { Path } from "./paths.ts";

export interface Component {
  id?: string;
  type?: string;
  subtype?: string;
  key?: string;
  path?: string;
  label?: string;
  dateLabel?: string;
  timeLabel?: string;
  isRepeating?: boolean;
  conditional?: { hide?: string };
  values?: unknown[];
  valuesKey?: string;
  valuesExpression?: string;
  components?: Component[];
}

/** A field, group or list that is bound to a value. */
export interface Binding {
  component: Component;
  /** Member names only, without the indexes of rows. */
  path: Path;
  /** The groups and lists around it, outermost first. */
  ancestors: readonly Component[];
}

/** In the order of the form. */
export function bindingsOf(
  { components = [] }: Component,
  prefix: Path = [],
  ancestors: readonly Component[] = [],
): Binding[] {
  return components.flatMap((component) => {
    const name = component.key || component.path;
    const path = [...prefix, ...(name ? name.split(".") : [])];
    const inner = bindingsOf(component, path, [...ancestors, component]);
    return name ? [{ component, path, ancestors }, ...inner] : inner;
  });
}

/** An input that has one value, as opposed to one in each row of a list. */
export const isSingleField = ({ component, ancestors }: Binding): boolean =>
  Boolean(component.key) &&
  component.type !== "expression" &&
  !ancestors.some((it) => it.isRepeating);

/** It may be a template or an expression. */
export function labelOf({ type, subtype, label, dateLabel, timeLabel }: Component): string {
  if (type !== "datetime") return label ?? "";
  return (subtype === "time" ? timeLabel : dateLabel) || label || "";
}
