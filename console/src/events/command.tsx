/** The dialog of a command on a timer or a message, and the buttons in a list that open it. */
import { useMutation, useQueryClient } from "@tanstack/preact-query";
import type { ComponentChildren, FunctionComponent } from "preact";
import { useState } from "preact/hooks";
import { ConfirmFooter, Dialog } from "../parts/dialog.tsx";
import { Form } from "../parts/form.tsx";
import { Button, Failed } from "../parts/small.tsx";
import type { Column } from "../parts/table.tsx";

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
      <Form
        onSubmit={() => {
          if (!command.isPending) command.mutate();
        }}
      >
        {children}
        <Failed error={command.error} />
        <ConfirmFooter
          onCancel={() => onClose()}
          isDangerous={isDestructive}
          disabled={command.isPending}
        >
          {title}
        </ConfirmFooter>
      </Form>
    </Dialog>
  );
}

const Outcome = ({ children }: { children: ComponentChildren }) =>
  children ? (
    <p class="told" role="status">
      <span>{children}</span>
    </p>
  ) : null;

export interface RowDialogProps<T> {
  row: T;
  onClose: OnClose;
}

/** Columns of buttons that open a dialog for their row, the open dialog, and the outcome of the last one. */
export function useRowDialogs<T>() {
  type RowDialog = FunctionComponent<RowDialogProps<T>>;
  // The dialog keeps its row, even if the timer fires or the message expires meanwhile.
  const [opened, setOpened] = useState<{ Dialog: RowDialog; row: T }>();
  const [outcome, setOutcome] = useState<ComponentChildren>();
  const close: OnClose = (result) => {
    setOutcome(result);
    setOpened(undefined);
  };
  const action = (title: string, Dialog: RowDialog, applies = (_: T) => true): Column<T> => ({
    title,
    kind: "action",
    cell: (row) =>
      applies(row) && <Button onClick={() => setOpened({ Dialog, row })}>{title}</Button>,
  });
  return {
    action,
    outcome: <Outcome>{outcome}</Outcome>,
    dialog: opened && <opened.Dialog row={opened.row} onClose={close} />,
  };
}
