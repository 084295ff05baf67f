/** Keyboard navigation of the inbox. The list is one tab stop, with a roving `tabindex`. */
import { useEffect, useRef } from "preact/hooks";
import { type Actions, useKeys } from "../keys.ts";

/** Like `useKeys`, but not inside a form, where checkboxes and dropdowns are no text fields. */
export function useInboxKeys(actions: Actions): void {
  const guarded = Object.entries(actions).map(([key, action]) => [
    key,
    (event: KeyboardEvent) => {
      if (!(event.target instanceof Element && event.target.closest(".form"))) action(event);
    },
  ]);
  useKeys(Object.fromEntries(guarded));
}

const rows = (): HTMLElement[] => [...document.querySelectorAll<HTMLElement>("a.task")];

/** Moves the focus by one row. From outside the list, it goes to the first row. */
export function focusRow(by: 1 | -1): void {
  const all = rows();
  const at = all.indexOf(document.activeElement as HTMLElement);
  all[at < 0 ? 0 : at + by]?.focus();
}

/** The arrow keys, Home and End on a row. */
export function onRowKey(event: KeyboardEvent): void {
  if (event.altKey || event.ctrlKey || event.metaKey) return;
  if (event.key === "ArrowDown") focusRow(1);
  else if (event.key === "ArrowUp") focusRow(-1);
  else if (event.key === "Home") rows()[0]?.focus();
  else if (event.key === "End") rows().at(-1)?.focus();
  else return;
  event.preventDefault();
}

/** Ctrl+Enter or Cmd+Enter inside the task. It is captured, because the editors have uses of their own for it. */
export function useSubmitKey(submit: () => void): void {
  const latest = useRef(submit);
  latest.current = submit;
  useEffect(() => {
    const pressed = (event: KeyboardEvent) => {
      const { key, ctrlKey, metaKey, target } = event;
      if (key !== "Enter" || !(ctrlKey || metaKey) || !(target instanceof Element)) return;
      if (!target.closest(".work") || target.closest("dialog, a")) return;
      event.preventDefault();
      event.stopPropagation();
      // A key that is held down must not complete the next task too.
      if (!event.repeat) latest.current();
    };
    addEventListener("keydown", pressed, true);
    return () => removeEventListener("keydown", pressed, true);
  }, []);
}
