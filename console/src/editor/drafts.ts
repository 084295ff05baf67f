/** One user's drafts of files. */
import { editorDraftPrefix } from "../draft-keys.ts";
import { DraftStore } from "../draft-store.ts";
import { type Draft, KINDS } from "./draft.ts";

export class Drafts extends DraftStore<Draft> {
  constructor(owner: readonly string[]) {
    super(
      editorDraftPrefix(owner),
      (it) => typeof it.text === "string" && String(it.kind) in KINDS,
    );
  }

  /** The most recent first. */
  list(): Draft[] {
    return this.ids()
      .flatMap((id) => this.get(id) ?? [])
      .sort((a, b) => (b.editedAt ?? 0) - (a.editedAt ?? 0));
  }
}
