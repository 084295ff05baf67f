/** Groups open incidents by definition, element and cause. */
import type { Incident } from "../api/types.ts";

/** Where the engine starts to append warnings and variables, which contain values. */
const DETAILS = /\s+The evaluation reported the following warnings|\nVariables: /;
/** UUIDs and long numbers identify a case. Short numbers, such as HTTP status codes, belong to the cause. */
const IDENTIFIER = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|\d{4,}/gi;

export const causeText = (message: string): string =>
  (message.split(DETAILS)[0] ?? "").replace(IDENTIFIER, "…");

export interface Group {
  key: string;
  /** The message if all have the same one, otherwise what they have in common. */
  title: string;
  /** Set if all have the same message. */
  errorHashCode: number | undefined;
  oldest: Incident;
  instances: Set<string>;
}

/** The largest group first. `incidents` must be sorted by creation time. */
export function groupsOf(incidents: readonly Incident[]): Group[] {
  const groups = new Map<string, Group>();
  for (const it of incidents) {
    const cause = causeText(it.errorMessage);
    const key = JSON.stringify([it.processDefinitionKey, it.elementId, it.errorType, cause]);
    const group = groups.get(key) ?? {
      key,
      title: it.errorMessage,
      errorHashCode: hashCode(it.errorMessage),
      oldest: it,
      instances: new Set(),
    };
    if (it.errorMessage !== group.oldest.errorMessage) {
      group.title = cause;
      group.errorHashCode = undefined;
    }
    group.instances.add(it.processInstanceKey);
    groups.set(key, group);
  }
  return [...groups.values()].sort((one, other) => other.instances.size - one.instances.size);
}

/** Java's `String.hashCode`, which the API uses for `errorHashCode`. */
function hashCode(text: string): number {
  let hash = 0;
  for (let at = 0; at < text.length; at += 1)
    hash = (Math.imul(hash, 31) + text.charCodeAt(at)) | 0;
  return hash;
}
