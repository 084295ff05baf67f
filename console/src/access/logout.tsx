/** Logs out. Drafts are not encrypted, so they are removed, after a question. */
import { useMutation } from "@tanstack/preact-query";
import { useEffect, useState } from "preact/hooks";
import { editorDraftPrefix, editorOwner, inboxPrefix, taskDraftPrefix } from "../draft-keys.ts";
import { DraftStore } from "../draft-store.ts";
import { many } from "../format.ts";
import { ConfirmFooter, Dialog } from "../parts/dialog.tsx";
import { Failed } from "../parts/small.tsx";
import { useAccess } from "./context.ts";
import { logOut } from "./session.ts";

export function Logout({ onCancel }: { onCancel: () => void }) {
  const { user } = useAccess().session;
  const stores = [taskDraftPrefix(inboxPrefix(user, "")), editorDraftPrefix(editorOwner(user))].map(
    (prefix) => new DraftStore(prefix, () => true),
  );
  const [[tasks = 0, files = 0]] = useState(() => stores.map((it) => it.ids().length));
  const leave = useMutation({
    mutationFn: () =>
      logOut(() => {
        for (const store of stores) store.close();
      }),
  });
  useEffect(() => {
    if (tasks + files === 0) leave.mutate();
  }, []);
  if (tasks + files === 0 && !leave.error) return null;
  const drafts = [tasks > 0 && many(tasks, "task"), files > 0 && many(files, "file")];
  return (
    <Dialog title="Log out" onClose={onCancel}>
      <div class="stack">
        {tasks + files > 0 && (
          <p>
            This removes your drafts of {drafts.filter(Boolean).join(" and ")} from this browser. To
            keep their content, first complete the tasks, and deploy or download the files.
          </p>
        )}
        <Failed error={leave.error} />
        <ConfirmFooter
          onCancel={onCancel}
          isDangerous
          disabled={leave.isPending}
          onConfirm={() => leave.mutate()}
        >
          {tasks + files > 0 ? "Remove drafts and log out" : "Log out"}
        </ConfirmFooter>
      </div>
    </Dialog>
  );
}
