/** Keys that do something wherever the focus is, but for fields that somebody types into. */
import { useEffect, useRef } from "preact/hooks";

export type Actions = Record<string, (event: KeyboardEvent) => void>;

/** How long the second key of `g i` may take. */
const PAIR_MS = 1_200;

export function useKeys(actions: Actions): void {
  const latest = useRef(actions);
  latest.current = actions;
  useEffect(() => {
    let first = "";
    let at = 0;
    const pressed = (event: KeyboardEvent) => {
      if (event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey) return;
      if (isTyping(event.target)) return;
      const pair = event.timeStamp - at < PAIR_MS ? `${first} ${event.key}` : "";
      [first, at] = [event.key, event.timeStamp];
      const action = latest.current[pair] ?? latest.current[event.key];
      if (!action) return;
      event.preventDefault();
      action(event);
    };
    addEventListener("keydown", pressed);
    return () => removeEventListener("keydown", pressed);
  }, []);
}

function isTyping(target: EventTarget | null): boolean {
  return (
    target instanceof HTMLElement &&
    (target.isContentEditable ||
      target.matches("input:not([type=checkbox]), textarea, select, dialog[open] *"))
  );
}

/** What the keys do, for the list that `?` opens. */
export const KEYS: readonly [keys: string, what: string][] = [
  ["/", "search, or paste a key"],
  ["j k", "next and previous row"],
  ["Enter", "open the row"],
  ["x", "select the row"],
  ["r", "repair the first incident"],
  ["e", "edit the first variable"],
  ["f", "find tasks"],
  ["c", "claim the open task"],
  ["a", "assign the open task"],
  ["Ctrl+Enter", "complete the open task"],
  ["Esc", "leave a task's form, then the task"],
  ["n", "start a process from the task list"],
  ["g h", "go to the home page"],
  ["g i", "go to instances"],
  ["g n", "go to incidents"],
  ["g e", "go to timers and buffered messages"],
  ["g t", "go to tasks"],
  ["g p", "go to processes"],
  ["g d", "go to decisions"],
  ["g o", "go to batch operations"],
  ["g l", "go to job limits"],
  ["g c", "go to the cluster"],
  ["g s", "go to analytics"],
  ["g a", "go to admin"],
  ["?", "show keyboard shortcuts"],
];
