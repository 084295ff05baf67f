/** The variables of two runs side by side: the recorded one, and one on the fixed model. */
import { isExpression, Undetermined } from "./evaluate.ts";
import { type Assignment, differing, isEqual, mentions, Scopes } from "./scopes.ts";
import type { Visit } from "./trace.ts";

export interface Change {
  name: string;
  before: string | undefined;
  after: string | undefined;
}

const isSame = (one: Assignment, other: Assignment): boolean =>
  one.scope === other.scope && one.name === other.name;

export class Runs {
  readonly actual = new Scopes();
  readonly fixed = new Scopes();
  /** Each write of the fixed run, with the value before it. `by` is absent if no element made it. */
  readonly log: (Assignment & { by: Visit | undefined; at: number })[] = [];
  /** Differing variables that somebody has set to a third value. */
  edits: Assignment[] = [];
  /** The number of the current event. */
  at = 0;
  /** The last event in which somebody has set a variable to its fixed value, or moved a token back. */
  correctedAt = -1;

  differingIn(scope: Visit): string[] {
    return differing(this.actual.local(scope), this.fixed.local(scope));
  }

  differingFrom(scope: Visit): string[] {
    return differing(this.actual.visible(scope), this.fixed.visible(scope));
  }

  differs({ scope, name }: Assignment): boolean {
    return !isEqual(this.actual.local(scope).get(name), this.fixed.local(scope).get(name));
  }

  /** Whether one of the expressions may read a differing variable. */
  reads(scope: Visit, sources: readonly (string | undefined)[]): boolean {
    const text = sources.filter((it) => it && isExpression(it)).join("\n");
    return text !== "" && this.differingFrom(scope).some((name) => mentions(text, name));
  }

  setFixed(write: Assignment, by: Visit | undefined): void {
    const { scope, name } = write;
    this.log.push({ scope, name, value: this.fixed.local(scope).get(name), by, at: this.at });
    this.fixed.set(write);
  }

  setBoth(writes: readonly Assignment[], by: Visit | undefined): void {
    for (const it of writes) {
      this.actual.set(it);
      this.setFixed(it, by);
    }
  }

  /** A command has set a differing variable. The fixed run would not have needed that. */
  edit(write: Assignment): void {
    this.actual.set(write);
    this.edits = this.edits.filter((it) => !isSame(it, write));
    if (this.differs(write)) this.edits.push(write);
    else this.correctedAt = this.at;
  }

  /** A modification has replaced these passes. The variables that it has restored are right from now on. */
  rewind(visits: ReadonlySet<Visit>): void {
    for (const write of this.log) {
      const now = this.actual.local(write.scope).get(write.name);
      if (!write.by || !visits.has(write.by) || !isEqual(write.value, now)) continue;
      this.fixed.set({ ...write, value: now });
      this.edits = this.edits.filter((it) => !isSame(it, write));
    }
    this.correctedAt = this.at;
  }

  /**
   * Applies an element's recorded writes to one run and its computed ones to the other, and returns the differences.
   * `before` is computed for the recorded run, and has to match it.
   */
  commit(by: Visit, writes: Assignment[], before: Assignment[], after: Assignment[]): Change[] {
    const recorded = (write: Assignment) =>
      writes.findLast((it) => isSame(it, write))?.value ??
      this.actual.local(write.scope).get(write.name);
    if (before.some((it) => !isEqual(it.value, recorded(it))))
      throw new Undetermined("does not reproduce its recorded result");
    const changes = after.map((it) => ({ name: it.name, before: recorded(it), after: it.value }));
    for (const write of writes) {
      this.actual.set(write);
      if (after.some((it) => isSame(it, write))) continue;
      // The fixed element may have another target.
      const isDropped = before.some((it) => isSame(it, write));
      const value = isDropped ? this.fixed.local(write.scope).get(write.name) : write.value;
      this.setFixed({ ...write, value }, by);
    }
    for (const it of after) this.setFixed(it, by);
    return changes.filter((it) => !isEqual(it.before, it.after));
  }
}
