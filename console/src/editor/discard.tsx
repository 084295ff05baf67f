/** Deletes a draft after a confirmation. */
import { useState } from "preact/hooks";
import { ConfirmFooter, Dialog } from "../parts/dialog.tsx";
import { Button } from "../parts/small.tsx";
import { type Draft, resourceName } from "./draft.ts";
import { useDraftStore } from "./use-draft.ts";

export function DiscardButton({ draft, onDiscarded }: { draft: Draft; onDiscarded: () => void }) {
  const store = useDraftStore();
  const [isAsking, setIsAsking] = useState(false);
  const close = () => setIsAsking(false);
  const discard = () => {
    store.remove(draft.id);
    onDiscarded();
  };
  return (
    <>
      <Button onClick={() => setIsAsking(true)}>Discard</Button>
      {isAsking && (
        <Dialog title={`Discard the draft of ${resourceName(draft)}`} onClose={close}>
          <div class="stack">
            <p>Its changes are not deployed. This cannot be undone.</p>
            <ConfirmFooter onCancel={close} isDangerous onConfirm={discard}>
              Discard draft
            </ConfirmFooter>
          </div>
        </Dialog>
      )}
    </>
  );
}
