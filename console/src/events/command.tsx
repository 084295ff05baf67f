/** The dialog of a command on a timer or a message. */
import { useMutation, useQueryClient } from "@tanstack/preact-query";
import type { ComponentChildren } from "preact";
import { Dialog, DialogFooter } from "../parts/dialog.tsx";
import { Failed } from "../parts/small.tsx";

/** `outcome` says what the command did; it is absent if the dialog was canceled. */
export type OnClose = (outcome?: ComponentChildren) => void;

interface Props {
  title: string;
  isDestructive?: boolean;
  /** Returns the outcome. */
  send: () => Promise<ComponentChildren>;
  onClose: OnClose;
  children: ComponentChildren;
}

export function Command({ title, isDestructive = false, send, onClose, children }: Props) {
  const client = useQueryClient();
  const command = useMutation({
    mutationFn: send,
    onSuccess: (outcome) => onClose(outcome),
    // A rejection often means that the list was out of date.
    onSettled: () => void client.invalidateQueries({ queryKey: ["changing"] }),
  });
  return (
    <Dialog title={title} onClose={() => onClose()}>
      <form
        class="stack"
        onSubmit={(event) => {
          event.preventDefault();
          if (!command.isPending) command.mutate();
        }}
      >
        {children}
        <Failed error={command.error} />
        <DialogFooter onCancel={() => onClose()}>
          <button
            type="submit"
            class={isDestructive ? "main danger" : "main"}
            disabled={command.isPending}
          >
            {title}
          </button>
        </DialogFooter>
      </form>
    </Dialog>
  );
}

export const Outcome = ({ children }: { children: ComponentChildren }) =>
  children ? (
    <p class="told" role="status">
      <span>{children}</span>
    </p>
  ) : null;
