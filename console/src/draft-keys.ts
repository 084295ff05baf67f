/** Where the browser keeps a user's drafts. Servers under different base paths share its storage. */
import type { Session } from "./access/access.ts";
import { PREFIX } from "./base-path.ts";

/** The start of a user's keys in the inbox. */
export function inboxPrefix(user: Session["user"], chosenName: string): string {
  const kind = user ? (user.isClient ? "client" : "user") : "name";
  return `skep.inbox${JSON.stringify([PREFIX, kind, user?.id ?? chosenName])}`;
}

export const taskDraftPrefix = (inbox: string): string => `${inbox}draft.`;

export const editorDraftPrefix = (owner: readonly string[]): string =>
  `editor-draft ${JSON.stringify(owner)} `;

export const editorOwner = (user: Session["user"]): string[] => [PREFIX, user?.id ?? ""];
