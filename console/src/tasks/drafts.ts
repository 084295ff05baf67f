/** One user's unsent input for each task, in `localStorage`. */
import type { Values } from "../conflicts/resolver.ts";
import { isSameJson } from "../json.ts";
import type { Task } from "./ask.ts";
import type { FormEdits } from "./form-draft.ts";

export interface Edits {
  /** The edited variables as they were before the first edit, as JSON texts; `null` if they did not exist. */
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

/** Emits "change" when a draft is written or removed. */
export const draftChanges = new EventTarget();

/** Drafts that the storage refused. They survive a change of task, but no reload. */
const unsaved = new Map<string, Draft>();

globalThis.addEventListener?.(
  "beforeunload",
  (event) => unsaved.size > 0 && event.preventDefault(),
);

function parse(text: string | null): Draft | undefined {
  const draft: Draft | null = JSON.parse(text ?? "null");
  return Array.isArray(draft?.base) ? draft : undefined;
}

export class Drafts {
  private readonly prefix: string;

  constructor(userPrefix: string) {
    this.prefix = `${userPrefix}draft.`;
  }

  /** The draft under a task key, whichever task it was written for. */
  stored(key: string): Draft | undefined {
    try {
      return unsaved.get(this.prefix + key) ?? parse(localStorage.getItem(this.prefix + key));
    } catch {
      return undefined;
    }
  }

  of(task: Identity): Draft | undefined {
    const draft = this.stored(task.userTaskKey);
    return draft?.created === task.creationDate ? draft : undefined;
  }

  /** The keys of the tasks that have a draft. */
  keys(): string[] {
    const all = new Set(unsaved.keys());
    try {
      for (const key of Object.keys(localStorage)) all.add(key);
    } catch {
      // Disabled storage has none.
    }
    return [...all]
      .filter((it) => it.startsWith(this.prefix))
      .map((it) => it.slice(this.prefix.length));
  }

  /** Returns why the storage refused the draft, if it did. */
  save(task: Identity, edits: Edits): string | undefined {
    const identity = { created: task.creationDate, isJob: task.isJob === true };
    return this.write(task.userTaskKey, { ...edits, ...identity, savedAt: Date.now() });
  }

  isUnsaved(key: string): boolean {
    return unsaved.has(this.prefix + key);
  }

  remove(key: string): void {
    unsaved.delete(this.prefix + key);
    try {
      localStorage.removeItem(this.prefix + key);
    } catch {
      // Disabled storage has none.
    }
    draftChanges.dispatchEvent(new Event("change"));
  }

  /** Hands over what was typed before the user entered a name. */
  moveTo(other: Drafts): void {
    for (const key of this.keys()) {
      const draft = this.stored(key);
      this.remove(key);
      if (draft) other.write(key, draft);
    }
  }

  private write(key: string, draft: Draft): string | undefined {
    try {
      localStorage.setItem(this.prefix + key, JSON.stringify(draft));
      unsaved.delete(this.prefix + key);
      return undefined;
    } catch (error) {
      unsaved.set(this.prefix + key, draft);
      return (error as Error).name === "QuotaExceededError"
        ? "this browser's storage is full. Complete or discard other drafts to make room"
        : "this browser's storage is disabled. Allow site data for this page";
    } finally {
      draftChanges.dispatchEvent(new Event("change"));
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
export const changedSince = (current: Values, draft: Edits): string[] =>
  draft.base
    .filter(([name, json]) => !isSameJson(current.get(name), json ?? undefined))
    .map(([name]) => name);
