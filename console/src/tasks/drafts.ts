/** One user's unsent input for each task. */
import type { Change, Values } from "../conflicts/resolver.ts";
import { taskDraftPrefix } from "../draft-keys.ts";
import { DraftStore } from "../draft-store.ts";
import { isSameJson } from "../json.ts";
import type { Task } from "./ask.ts";
import type { FormEdits } from "./form-draft.ts";

export interface Edits {
  /** The variables that are edited or have an editable field, as they were before the first edit, as JSON texts; `null` if they did not exist. */
  base: [name: string, json: string | null][];
  form?: FormEdits;
  /** The JSON that was typed into a task without a form. */
  text?: string;
}

export interface Draft extends Edits {
  /** The task's creation date. After a purge or a restore, another task can have the same key. */
  created: string | null;
  isJob: boolean;
  savedAt: number;
}

type Identity = Pick<Task, "userTaskKey" | "creationDate" | "isJob">;

const ADVICE = {
  full: "Complete or discard other drafts to make room",
  disabled: "Allow site data for this page",
};

/** The id of a draft is its task's key. */
export class Drafts extends DraftStore<Draft> {
  constructor(userPrefix: string) {
    super(taskDraftPrefix(userPrefix), (it) => Array.isArray(it.base));
  }

  of(task: Identity): Draft | undefined {
    const draft = this.get(task.userTaskKey);
    return draft?.created === task.creationDate ? draft : undefined;
  }

  /** Returns why the storage refused the draft, if it did. */
  save(task: Identity, edits: Edits): string | undefined {
    const identity = { created: task.creationDate, isJob: task.isJob === true };
    const fault = this.put(task.userTaskKey, { ...edits, ...identity, savedAt: Date.now() });
    return fault && `this browser's storage is ${fault}. ${ADVICE[fault]}`;
  }

  /** Hands over what was typed before the user entered a name. */
  moveTo(other: Drafts): void {
    for (const key of this.ids()) {
      const draft = this.get(key);
      this.remove(key);
      if (draft) other.put(key, draft);
    }
  }
}

/** The base of a draft that edits these variables. */
export const baseOf = (opened: Values, names: Iterable<string>): Edits["base"] =>
  [...new Set(names)].map((name) => [name, opened.get(name) ?? null]);

/** The member names in a text that may not be valid JSON yet. */
export function namesIn(text: string): string[] {
  const strings = [...text.matchAll(/("(?:[^"\\]|\\.)*")(\s*:)?/g)];
  return strings.flatMap(([, name = "", colon]) => {
    try {
      return colon ? [JSON.parse(name) as string] : [];
    } catch {
      return [];
    }
  });
}

/**
 * The variables that the work on a task starts from: the current ones, but those of a draft as they were when it began.
 * Completing then finds what changed since, exactly as if the task had stayed open.
 */
export function withBase(current: Values, draft: Edits | undefined): Values {
  const values = new Map(current);
  for (const [name, json] of draft?.base ?? []) {
    if (json === null) values.delete(name);
    else values.set(name, json);
  }
  return values;
}

/** The variables of a draft that have changed since it began. */
export const changedSince = (current: Values, draft: Edits): Change[] =>
  draft.base
    .map(([name, json]) => ({ name, opened: json ?? undefined, current: current.get(name) }))
    .filter((it) => !isSameJson(it.opened, it.current));
