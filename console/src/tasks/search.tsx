/** The search field of the inbox. */
import { useEffect, useRef } from "preact/hooks";
import { change, here, usePlace } from "../address.ts";
import { useInboxKeys } from "./keyboard.ts";

/** The pause in typing after which the list follows. */
const PAUSE_MS = 300;

export function TaskSearch() {
  const input = useRef<HTMLInputElement>(null);
  const timer = useRef<number>(undefined);
  const text = usePlace().query.get("q") ?? "";
  const apply = () => {
    clearTimeout(timer.current);
    timer.current = undefined;
    const q = input.current?.value.trim();
    if (q !== undefined && q !== (here().query.get("q") ?? "")) change({ q });
  };
  // Only a change from elsewhere replaces what is typed.
  useEffect(() => {
    if (input.current && timer.current === undefined && input.current.value.trim() !== text) {
      input.current.value = text;
    }
  }, [text]);
  useEffect(() => () => clearTimeout(timer.current), []);
  const select = () => input.current?.select();
  // The header's search field takes "/" if the user has one.
  useInboxKeys({ f: select, "/": select });
  return (
    <input
      ref={input}
      class="task-search"
      type="search"
      aria-label="Find tasks"
      placeholder="Find tasks"
      title="Words, or a condition such as amount > 500"
      autocomplete="off"
      aria-keyshortcuts="f"
      onInput={() => {
        clearTimeout(timer.current);
        timer.current = window.setTimeout(apply, PAUSE_MS);
      }}
      onChange={apply}
      onKeyDown={(event) => {
        if (event.key !== "Enter" && event.key !== "ArrowDown") return;
        event.preventDefault();
        apply();
        // The list hands the focus to its first row once it has the results.
        document.getElementById("task-list")?.focus({ preventScroll: true });
      }}
    />
  );
}
