/** The fields that the viewer has drawn. */
import type { Form, FormFieldRegistry } from "@bpmn-io/form-js-viewer";
import type { Path } from "./paths.ts";

export interface FieldInstance {
  id: string;
  instanceId: string;
  valuePath: Path;
  indexes?: Record<string, number>;
  expressionContextInfo: object;
}

const registryOf = (form: Form) =>
  form.get("formFieldInstanceRegistry") as Record<"getAll" | "getAllKeyed", () => FieldInstance[]>;

export const allInstances = (form: Form): FieldInstance[] => registryOf(form).getAll();

/** The visible fields that have a value, once for each row of a list. */
export const keyedInstances = (form: Form): FieldInstance[] => registryOf(form).getAllKeyed();

/** The value paths of the fields that the user can edit. Each holds an answer, even if it is untouched. */
export function editablePaths(form: Form, locked: ReadonlySet<string>): Path[] {
  const fields = form.get("formFieldRegistry") as FormFieldRegistry;
  return keyedInstances(form)
    .filter(({ id, instanceId }) => {
      const { type, disabled } = fields.get(id);
      return !locked.has(instanceId) && !disabled && type !== "expression";
    })
    .map((it) => it.valuePath);
}

/** The viewer builds it from the same parts. */
export const domIdOf = (form: Form, { id, indexes = {} }: FieldInstance): string =>
  [`fjs-form-${form._id}-${id}`, ...Object.values(indexes)].join("_");
