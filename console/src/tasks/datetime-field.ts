/**
 * Adapts the viewer's date-time field. The built-in one rewrites its value whenever it is drawn or loses the focus: it
 * rounds to the field's interval, changes the offset, and clears a date that the picker does not offer.
 */
import { Datetime, type Form, type FormFields } from "@bpmn-io/form-js-viewer";

/** The viewer's default, in minutes. */
const DEFAULT_INTERVAL = 15;
const MINUTE_MS = 60_000;
const OPTIONS = ".flatpickr-day, .fjs-dropdownlist-item";

/** The picker dispatches events of its own, which are not trusted. */
function isEdit(event: Event, target: Element): boolean {
  if (event instanceof KeyboardEvent) return event.key === "Enter";
  return event.type === "input" ? event.isTrusted : target.closest(OPTIONS) !== null;
}

/** A time without a date is taken as today's. */
function dateOf(value: unknown): Date {
  const isTime = /^\d\d:/.test(String(value));
  return new Date(isTime ? `${new Date().toISOString().slice(0, 10)}T${value}` : String(value));
}

const minuteOf = (value: unknown): number => Math.floor(dateOf(value).getTime() / MINUTE_MS);

export function registerDatetimeField(
  form: Form,
  container: HTMLElement,
  signal: AbortSignal,
): void {
  /** The DOM IDs of the fields in which the user has typed or picked something. */
  const edited = new Set<string>();
  const onAction = (event: Event) => {
    const { target } = event;
    if (!(target instanceof Element) || !isEdit(event, target)) return;
    const input = target.closest(".fjs-form-field-datetime")?.querySelector("input");
    if (input) edited.add(input.id.replace(/-(date|time)$/, ""));
  };
  for (const type of ["input", "keydown", "mousedown", "click"]) {
    container.addEventListener(type, onAction, { capture: true, signal });
  }
  // Both put other values into the same inputs.
  for (const type of ["reset", "repeatRenderManager.remove"]) form.on(type, () => edited.clear());

  /** The DOM IDs of the fields that had a time between two intervals. They show and accept any minute. */
  const exact = new Set<string>();

  function Field(props: Parameters<typeof Datetime>[0]) {
    const { field, domId, value } = props;
    if (dateOf(value).getMinutes() % (field.timeInterval ?? DEFAULT_INTERVAL) > 0) exact.add(domId);
    return Datetime({
      ...props,
      field: exact.has(domId) ? { ...field, timeInterval: 1 } : field,
      onChange: (update: { value: unknown }) => {
        if (edited.has(domId) && minuteOf(update.value) !== minuteOf(value)) {
          props.onChange({ value: update.value });
        }
      },
    });
  }

  const fields = form.get("formFields") as FormFields;
  fields.register("datetime", Object.assign(Field, { config: Datetime.config }));
}
