/** One user's drafts in local storage. A draft that cannot be stored stays in memory until the page is closed. */
import { type Draft, KINDS } from "./draft.ts";

export class DraftStore {
  readonly #prefix: string;
  readonly #unstored = new Map<string, Draft>();

  /** `storage` is a function, because the mere access throws where storage is disabled. */
  constructor(
    owner: readonly string[],
    private readonly storage: () => Storage,
  ) {
    this.#prefix = `editor-draft ${JSON.stringify(owner)} `;
  }

  get hasUnstored(): boolean {
    return this.#unstored.size > 0;
  }

  keyOf(id: string): string {
    return this.#prefix + id;
  }

  /** The most recent first. */
  list(): Draft[] {
    const keys = this.#read((it) => Array.from({ length: it.length }, (_, at) => it.key(at))) ?? [];
    const stored = keys.flatMap((key) =>
      key?.startsWith(this.#prefix) ? [key.slice(this.#prefix.length)] : [],
    );
    return [...new Set([...stored, ...this.#unstored.keys()])]
      .flatMap((id) => this.get(id) ?? [])
      .sort((a, b) => (b.editedAt ?? 0) - (a.editedAt ?? 0));
  }

  get(id: string): Draft | undefined {
    const draft =
      this.#unstored.get(id) ??
      this.#read((it) => JSON.parse(it.getItem(this.keyOf(id)) ?? "null") as Draft | null);
    return typeof draft?.text === "string" && draft.kind in KINDS ? draft : undefined;
  }

  /** Returns the cause if the draft would not survive a reload. */
  put(draft: Draft): string | undefined {
    try {
      this.storage().setItem(this.keyOf(draft.id), JSON.stringify(draft));
      this.#unstored.delete(draft.id);
      return undefined;
    } catch (error) {
      this.#unstored.set(draft.id, draft);
      const isFull = (error as Error).name === "QuotaExceededError";
      return `The browser's storage is ${isFull ? "full" : "disabled"}`;
    }
  }

  remove(id: string): void {
    this.#unstored.delete(id);
    this.#read((it) => it.removeItem(this.keyOf(id)));
  }

  /** Disabled storage holds no drafts; `put` reports it. */
  #read<T>(action: (storage: Storage) => T): T | undefined {
    try {
      return action(this.storage());
    } catch {
      return undefined;
    }
  }
}
