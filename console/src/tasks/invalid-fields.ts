/** The fields that failed validation, and the way to each, even into a folded row of a list. */
import type { Form } from "@bpmn-io/form-js-viewer";
import { domIdOf, keyedInstances } from "./field-instances.ts";
import type { FormWording } from "./form-wording.ts";
import { afterPaint } from "./paint.ts";
import { valueAt } from "./paths.ts";

export interface InvalidField {
  label: string;
  message: string;
  focus: () => Promise<void>;
}

const LIST = ".fjs-form-field-dynamiclist";

/** The controls of a date or a choice have suffixes. */
function elementOf(container: HTMLElement, domId: string): Element | undefined {
  const id = CSS.escape(domId);
  const control = container.querySelector(`#${id}`) ?? container.querySelector(`[id^=${id}-]`);
  return control?.closest(".fjs-form-field") ?? undefined;
}

/** Unfolds the lists that hide one of these fields. */
async function unfold(container: HTMLElement, fields: readonly Element[]): Promise<void> {
  const rows = [...container.querySelectorAll(".fjs-repeat-row-collapsed")];
  const lists = new Set(
    rows.filter((row) => fields.some((it) => row.contains(it))).map((it) => it.closest(LIST)),
  );
  for (const button of container.querySelectorAll<HTMLElement>(".fjs-repeat-render-collapse")) {
    if (lists.has(button.closest(LIST))) button.click();
  }
  await afterPaint();
}

/** A field's first control may be hidden. */
function focusControl(field: Element): void {
  field.scrollIntoView({ block: "nearest" });
  for (const control of field.querySelectorAll<HTMLElement>(
    "input, textarea, button, [tabindex]",
  )) {
    control.focus();
    if (document.activeElement === control) return;
  }
}

/** Makes the invalid fields of the last validation visible, and returns them from top to bottom. */
export async function revealInvalid(
  form: Form,
  container: HTMLElement,
  wording: FormWording,
): Promise<InvalidField[]> {
  const { errors } = form._getState();
  const invalid = keyedInstances(form).flatMap((instance) => {
    const messages = valueAt(errors, [instance.id, ...Object.values(instance.indexes ?? {})]);
    if (!Array.isArray(messages) || messages.length === 0) return [];
    const element = elementOf(container, domIdOf(form, instance)) ?? container;
    return [{ element, label: wording.labelAt(instance.valuePath), message: messages.join(" ") }];
  });
  const order = [...container.querySelectorAll(".fjs-form-field")];
  invalid.sort((one, other) => order.indexOf(one.element) - order.indexOf(other.element));
  await unfold(
    container,
    invalid.map((it) => it.element),
  );
  return invalid.map(({ element, ...rest }) => ({
    ...rest,
    focus: () => unfold(container, [element]).then(() => focusControl(element)),
  }));
}
