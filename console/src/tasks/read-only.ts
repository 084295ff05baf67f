/**
 * Keeps read-only fields as they are. The viewer ignores their changes, but lets the user make some: it does not pass a
 * container's state on to its fields, and a browser toggles a checkbox even if that is `readonly`.
 */
import type { Form, FormFields } from "@bpmn-io/form-js-viewer";

interface Props {
  readonly: boolean;
  disabled: boolean;
  fieldInstance?: { instanceId: string } | null;
  /** The viewer hands a container's props down to its fields. */
  isInLockedContainer?: boolean;
}

type Field = ((props: Props) => unknown) & { config: unknown };

/** Call it after the last field type is registered. Returns the ids of the read-only field instances, and keeps them current. */
export function enforceReadOnly(
  form: Form,
  container: HTMLElement,
  signal: AbortSignal,
): ReadonlySet<string> {
  const instances = new Set<string>();
  const fields = form.get("formFields") as FormFields;
  for (const [type, Original] of Object.entries<Field>(fields._formFields)) {
    function Guarded(this: unknown, props: Props): unknown {
      const readonly = props.readonly || props.isInLockedContainer === true;
      const id = props.fieldInstance?.instanceId ?? "";
      if (readonly) instances.add(id);
      else instances.delete(id);
      const isInLockedContainer = readonly || props.disabled;
      return Original.call(this, { ...props, readonly, isInLockedContainer });
    }
    fields.register(type, Object.assign(Guarded, { config: Original.config }));
  }
  const onClick = (event: Event) => {
    const { target } = event;
    if (!(target instanceof HTMLInputElement && /^(checkbox|radio)$/.test(target.type))) return;
    if (target.closest(".fjs-form-field")?.matches(".fjs-readonly")) event.preventDefault();
  };
  container.addEventListener("click", onClick, { capture: true, signal });
  return instances;
}
