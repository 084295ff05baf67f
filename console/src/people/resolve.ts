/** Decides which username a typed name stands for. */
import type { People, Person } from "../api/schema.ts";
import { peopleNamed } from "./label.ts";

/** The content of a picker. */
export interface PersonInput {
  text: string;
  /** The text is a username that the user has chosen or confirmed, not merely typed. */
  isChosen: boolean;
}

export const NO_PERSON: PersonInput = { text: "", isChosen: false };

/** The user has to choose somebody, or confirm that the text is a username. */
export class UnresolvedName extends Error {
  constructor(
    readonly text: string,
    /** Whether the text is, or may be, the login or display name of somebody with another username. */
    readonly hasMatches: boolean,
  ) {
    super(`"${text}" does not identify one known person.`);
  }
}

/** The only person whom the text names. `found` is the result of a search for it. */
export function onlyMatch(text: string, found: People): Person | undefined {
  const [person, ...others] = peopleNamed(text, found.items);
  // A search that was cut off may have missed somebody with the same name.
  return others.length === 0 && (!found.hasMore || person?.username === text) ? person : undefined;
}

/** Whether the text could be meant for somebody with another username. */
export function namesOthers(text: string, found: People): boolean {
  const named = peopleNamed(text, found.items);
  return named.some((it) => it.username !== text) || (named.length === 0 && found.hasMore);
}
