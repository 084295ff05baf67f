/** The bars and notes in the rows of an instance's history. */
import type { ElementInstance, InstancePage } from "../api/types.ts";
import { duration } from "../format.ts";

/**
 * Where times stand in a bar. Hours of waiting beside milliseconds of work would make the work invisible, so each
 * stretch between two events is as long as the logarithm of its time.
 */
export class Scale {
  readonly #times: number[];
  readonly #places: number[] = [0];

  constructor(times: Iterable<number>) {
    this.#times = [...new Set(times)].sort((one, other) => one - other);
    let sum = 0;
    for (let at = 1; at < this.#times.length; at += 1) {
      sum += Math.log2(2 + (this.#times[at] ?? 0) - (this.#times[at - 1] ?? 0));
      this.#places.push(sum);
    }
  }

  static of(elements: readonly ElementInstance[], now: number): Scale {
    return new Scale(
      elements.flatMap((it) => [
        Date.parse(it.startDate),
        it.endDate ? Date.parse(it.endDate) : now,
      ]),
    );
  }

  /** From 0 to 1. */
  at(time: number): number {
    const whole = this.#places.at(-1) ?? 0;
    const at = this.#times.findIndex((known) => known >= time);
    return whole === 0 ? 0 : (this.#places[at === -1 ? this.#places.length - 1 : at] ?? 0) / whole;
  }
}

export interface Note {
  text: string;
  /** The person whose name ends the text. */
  username?: string;
}

/** What is worth a word about an element instance, by its key. */
export function notes(page: InstancePage): Map<string, Note> {
  const notes = new Map<string, Note>();
  const note = (key: string | null, text: string) =>
    key !== null && text !== "" && notes.set(key, { text });
  for (const it of page.userTasks.items) {
    // Somebody else may have completed it.
    if (it.assignee)
      notes.set(it.elementInstanceKey, { text: "assigned to", username: it.assignee });
  }
  // Only the called decision counts, not those that it requires; after a retry, its newest evaluation.
  for (const it of page.decisions.items.toReversed()) {
    if (it.decisionDefinitionKey === it.rootDecisionDefinitionKey)
      note(it.elementInstanceKey, `${it.decisionDefinitionName}: ${it.result || it.state}`);
  }
  for (const it of page.jobs.items.toReversed()) {
    const failed =
      it.errorMessage && it.endTime === null
        ? `${it.errorMessage} (${it.retries} retries left)`
        : "";
    note(it.elementInstanceKey, failed || (it.worker ? `worker ${it.worker}` : ""));
  }
  for (const it of page.incidents.items) {
    if (it.state === "ACTIVE" || it.state === "PENDING")
      note(it.elementInstanceKey, it.errorMessage);
  }
  return notes;
}

export function lasted(it: ElementInstance, now: number): string {
  const end = it.endDate === null ? now : Date.parse(it.endDate);
  return duration(end - Date.parse(it.startDate));
}
