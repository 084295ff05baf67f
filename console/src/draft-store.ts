/** Drafts in the browser's storage. A draft that cannot be stored stays in memory until the page is closed. */
import { browserStorage, type StorageFault } from "./storage.ts";

/** Emits "change" when a draft is written or removed. */
export const draftChanges = new EventTarget();

/** The drafts that the storage refused, by storage key. */
const unstored = new Map<string, unknown>();

/** The prefixes of a user who has logged out. An editor would otherwise save its draft when the page unloads. */
const closed = new Set<string>();

globalThis.addEventListener?.(
  "beforeunload",
  (event) => unstored.size > 0 && event.preventDefault(),
);

/** The drafts whose storage keys start with `prefix`. */
export class DraftStore<T> {
  constructor(
    private readonly prefix: string,
    private readonly isIntact: (stored: Partial<T>) => boolean,
  ) {}

  keyOf(id: string): string {
    return this.prefix + id;
  }

  ids(): string[] {
    return [...new Set([...browserStorage.keys(), ...unstored.keys()])]
      .filter((it) => it.startsWith(this.prefix))
      .map((it) => it.slice(this.prefix.length));
  }

  get(id: string): T | undefined {
    const draft = unstored.get(this.keyOf(id)) ?? browserStorage.getJson(this.keyOf(id));
    return draft && this.isIntact(draft) ? (draft as T) : undefined;
  }

  /** Returns the cause if the draft would not survive a reload. */
  put(id: string, draft: T): StorageFault | undefined {
    if (closed.has(this.prefix)) return undefined;
    const fault = browserStorage.set(this.keyOf(id), JSON.stringify(draft));
    if (fault) unstored.set(this.keyOf(id), draft);
    else unstored.delete(this.keyOf(id));
    draftChanges.dispatchEvent(new Event("change"));
    return fault;
  }

  isUnstored(id: string): boolean {
    return unstored.has(this.keyOf(id));
  }

  /** Removes all drafts, and stores no more. */
  close(): void {
    closed.add(this.prefix);
    for (const id of this.ids()) this.remove(id);
  }

  remove(id: string): void {
    unstored.delete(this.keyOf(id));
    browserStorage.remove(this.keyOf(id));
    draftChanges.dispatchEvent(new Event("change"));
  }
}
