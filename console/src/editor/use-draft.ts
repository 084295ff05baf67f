/** The open draft, and its copy in the browser's storage. */
import { useCallback, useEffect, useMemo, useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { editorOwner } from "../draft-keys.ts";
import { debounce, flush } from "./debounce.ts";
import type { Base, Draft } from "./draft.ts";
import { Drafts } from "./drafts.ts";

export function useDraftStore(): Drafts {
  const { user } = useAccess().session;
  return useMemo(() => new Drafts(editorOwner(user)), [user?.id]);
}

export function useDraft(initial: Draft) {
  const store = useDraftStore();
  const [draft, setDraft] = useState(initial);
  // Editors report changes between renders.
  const latest = useRef(draft);
  const [storageFault, setStorageFault] = useState(() =>
    initial.editedAt === undefined ? undefined : store.put(initial.id, initial),
  );
  const [theirs, setTheirs] = useState<Draft>();
  const set = (next: Draft) => {
    latest.current = next;
    setDraft(next);
  };
  const save = useCallback(() => {
    setStorageFault(store.put(initial.id, latest.current));
    setTheirs(undefined);
  }, [store, initial.id]);
  useEffect(() => flush, []);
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
    /** Of a series of keystrokes, only the one that creates the draft is stored at once. */
    edit(changes: Partial<Draft>, isKeystroke: boolean): void {
      const canWait = isKeystroke && latest.current.editedAt !== undefined;
      set({ ...latest.current, ...changes, editedAt: Date.now() });
      if (canWait) debounce(save);
      else save();
    },
    /** Returns false if the draft has changed since `sent`, and so remains a draft. */
    deployed(sent: Draft, base: Base | undefined): boolean {
      flush();
      if (latest.current.text !== sent.text) {
        set({ ...latest.current, base });
        setStorageFault(store.put(initial.id, latest.current));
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
