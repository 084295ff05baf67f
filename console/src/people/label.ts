/** How a person is written, and whom a typed name stands for. */
import type { Person } from "../api/schema.ts";

export interface Label {
  name: string;
  /** Tells people with the same name apart. Absent if the name is the username. */
  qualifier?: string;
}

const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;

/** Control characters, and those that would reorder the text around a name. */
const CONTROLS = /[\p{Cc}\p{Bidi_Control}]/gu;

export const labelText = ({ name, qualifier }: Label): string =>
  qualifier === undefined ? name : `${name} (${qualifier})`;

function shortLabel({ username, displayName, login }: Person): Label {
  const name = displayName.replace(CONTROLS, "").trim() || username;
  if (name === username) return { name };
  if (login && login !== name) return { name, qualifier: login.replace(CONTROLS, "") };
  return { name, qualifier: UUID.test(username) ? username.slice(0, 8) : username };
}

/** Gives different people different labels. A login is unique only within one identity provider. */
export class Labels {
  private readonly usernames = new Map<string, Set<string>>();

  add(person: Person): void {
    const text = labelText(shortLabel(person));
    this.usernames.set(text, (this.usernames.get(text) ?? new Set<string>()).add(person.username));
  }

  of(person: Person): Label {
    const label = shortLabel(person);
    const isShared = (this.usernames.get(labelText(label))?.size ?? 0) > 1;
    return isShared && label.qualifier ? { ...label, qualifier: person.username } : label;
  }
}

/** The people who have the text as their whole username, login or display name, in any case. */
export const peopleNamed = (text: string, people: readonly Person[]): Person[] =>
  people.filter(({ username, login, displayName }) =>
    [username, login, displayName].some((it) => it?.toLowerCase() === text.toLowerCase()),
  );
