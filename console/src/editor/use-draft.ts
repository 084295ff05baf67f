/** The open draft, which is stored with every edit. */
import { useEffect, useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { PREFIX } from "../base-path.ts";
import type { Base, Draft } from "./draft.ts";
import { DraftStore } from "./draft-store.ts";

const stores = new Map<string, DraftStore>();

addEventListener("beforeunload", (event) => {
  // Some fields are committed only when they lose the focus.
  document.querySelector<HTMLElement>(".modeler :focus")?.blur();
  if ([...stores.values()].some((it) => it.hasUnstored)) event.preventDefault();
});

export function useDraftStore(): DraftStore {
  const user = useAccess().session.user?.id ?? "";
  const store = stores.get(user) ?? new DraftStore([PREFIX, user], () => localStorage);
  stores.set(user, store);
  return store;
}

export function useDraft(initial: Draft) {
  const store = useDraftStore();
  const [draft, setDraft] = useState(initial);
  // Editors report changes between renders.
  const latest = useRef(draft);
  const [storageFault, setStorageFault] = useState(() =>
    initial.editedAt === undefined ? undefined : store.put(initial),
  );
  const [theirs, setTheirs] = useState<Draft>();
  const set = (next: Draft) => {
    latest.current = next;
    setDraft(next);
  };
  useEffect(() => {
    const changed = ({ key }: StorageEvent) => {
      if (key !== store.keyOf(initial.id)) return;
      const stored = store.get(initial.id);
      setTheirs(stored?.text === latest.current.text ? undefined : stored);
    };
    addEventListener("storage", changed);
    return () => removeEventListener("storage", changed);
  }, [store, initial.id]);
  return {
    draft,
    storageFault,
    /** The draft as another tab has stored it, if that differs. */
    theirs,
    edit(changes: Partial<Draft>): void {
      set({ ...latest.current, ...changes, editedAt: Date.now() });
      setStorageFault(store.put(latest.current));
      setTheirs(undefined);
    },
    /** Returns false if the draft has changed since `sent`, and so remains a draft. */
    deployed(sent: Draft, base: Base | undefined): boolean {
      if (latest.current.text !== sent.text) {
        set({ ...latest.current, base });
        setStorageFault(store.put(latest.current));
        return false;
      }
      set({ ...latest.current, base, removed: [], editedAt: undefined });
      // Another tab's edit is still a draft.
      if (!theirs) store.remove(initial.id);
      setStorageFault(undefined);
      return true;
    },
  };
}
