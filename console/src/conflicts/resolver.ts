/** Detects lost updates: values that changed on the server while the user was editing them. */
import { isSameJson } from "../json.ts";

/** JSON texts by name. */
export type Values = ReadonlyMap<string, string>;

/** Two versions of a value, as JSON texts. `undefined` means that it does not exist. */
export interface Change {
  name: string;
  opened: string | undefined;
  current: string | undefined;
}

/** The same with the user's version. */
export interface Edit extends Change {
  mine: string | undefined;
}

export class ConflictError extends Error {
  constructor(readonly conflicts: readonly Edit[]) {
    super("Nothing was saved: the stored values differ from those that you started with.");
  }
}

/** Values that were displayed, and not edited, have changed. The page shows the current ones by now. */
export class ChangedError extends Error {
  constructor(readonly changes: readonly Change[]) {
    super(
      "Nothing was saved: these values changed after they were shown. Check them, and try again.",
    );
  }
}

/** The user's choice. It covers only the conflicts that were shown. */
export interface Resolution {
  keep: "mine" | "current";
  conflicts: readonly Edit[];
}

/** Collects the conflicts of one attempt to save. */
export class Resolver {
  private readonly conflicts: Edit[] = [];
  /** Values that the user chose to keep, and that have changed again. */
  private readonly changes = new Map<string, Change>();
  private isResolved = true;

  constructor(private readonly resolution: Resolution | undefined) {}

  /** Whether the user chose the current value, and it is still the one that was shown. */
  keepsCurrent({ name, current }: Change): boolean {
    if (this.resolution?.keep !== "current") return false;
    const shown = this.resolution.conflicts.find((it) => it.name === name);
    if (!shown) return false;
    if (isSameJson(shown.current, current)) return true;
    this.changes.set(name, { name, opened: shown.current, current });
    return false;
  }

  /** The value to store. Call `check` before storing it. */
  pick(edit: Edit): string | undefined {
    const { name, opened, current, mine } = edit;
    // This notes a chosen value that has changed again.
    this.keepsCurrent(edit);
    if (isSameJson(current, opened) || isSameJson(current, mine)) return mine;
    this.conflicts.push(edit);
    if (this.resolution?.conflicts.some((it) => it.name === name && it.current === current)) {
      return edit[this.resolution.keep];
    }
    this.isResolved = false;
    return current;
  }

  /** Throws all conflicts together, including those with a choice, so that one more choice settles them. */
  check(): void {
    if (!this.isResolved) throw new ConflictError(this.conflicts);
    // A value that changed back is no conflict, but storing the user's would reverse their choice.
    if (this.changes.size > 0) throw new ChangedError([...this.changes.values()]);
  }
}

/** The values of `mine` to write, each replacing a whole value. Throws a `ConflictError`. */
export function replacements(
  { opened, current, mine }: Record<"opened" | "current" | "mine", Values>,
  resolution: Resolution | undefined,
): Values {
  const resolver = new Resolver(resolution);
  const kept = [...mine].filter(
    ([name, json]) =>
      resolver.pick({ name, opened: opened.get(name), current: current.get(name), mine: json }) ===
      json,
  );
  resolver.check();
  return new Map(kept);
}
