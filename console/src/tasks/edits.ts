/** Turns the input of a task into the variables to write: those of its form, or else its JSON text. */
import { ChangedError, type Resolution, replacements, type Values } from "../conflicts/resolver.ts";
import { children, isSameJson, object } from "../json.ts";
import { changedVariables } from "./changes.ts";
import type { Completion } from "./completion.ts";
import type { Draft } from "./draft.tsx";
import type { FormHandle } from "./form.tsx";

export type Edits = Pick<Completion, "displayed" | "prepare">;

/** Nothing if the form has an invalid field, which it then shows. */
export async function formEdits(
  view: FormHandle | undefined,
  draft: Draft,
  resolution: Resolution | undefined,
): Promise<Edits | undefined> {
  if (!view) throw new Error("The form has not loaded, so the task cannot be completed yet.");
  const { displayed } = view;
  const rebase = () => draft.rebase(children(displayed.stored));
  if (resolution?.keep === "current") {
    const adopted = displayed.adopt(resolution.conflicts);
    rebase();
    if (await adopted)
      throw new Error("The current values change other fields. Check the form, and try again.");
  }
  const filled = await view.submit();
  if (!filled) return undefined;
  const prepare = (current: Values) => {
    const changes = displayed.refresh(object(current));
    if (changes.length === 0) return changedVariables(filled, current, resolution);
    rebase();
    throw new ChangedError(changes);
  };
  return { displayed: displayed.variables, prepare };
}

/** `shown` are the variables that the page lists. */
export function textEdits(
  text: string,
  shown: Values,
  draft: Draft,
  resolution: Resolution | undefined,
): Edits {
  const mine = children(text);
  const prepare = (current: Values) => {
    const changes = [...shown]
      .map(([name, opened]) => ({ name, opened, current: current.get(name) }))
      .filter((it) => !mine.has(it.name) && !isSameJson(it.opened, it.current));
    if (changes.length > 0) throw new ChangedError(changes);
    return replacements({ opened: draft.opened, mine, current }, resolution);
  };
  return { displayed: [...shown.keys()], prepare };
}
