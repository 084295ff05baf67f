/** Keyboard navigation of the inbox. The list is one tab stop, with a roving `tabindex`. */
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
