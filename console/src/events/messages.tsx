/** A list of buffered messages, with their actions. */
import type { ComponentChildren, FunctionComponent } from "preact";
import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { tenantColumns } from "../access/tenants.tsx";
import type { Search } from "../api/paging.ts";
import type { BufferedMessage } from "../api/schema.ts";
import { PagedList } from "../parts/list.tsx";
import { Time } from "../parts/small.tsx";
import type { Column } from "../parts/table.tsx";
import { useMessages } from "./api.ts";
import { Outcome } from "./command.tsx";
import { DeleteDialog, Exact, ExplainDialog, type MessageDialogProps } from "./message-dialogs.tsx";

type MessageDialog = FunctionComponent<MessageDialogProps>;

const BRIEF: readonly Column<BufferedMessage>[] = [
  { title: "Name", cell: (it) => <Exact text={it.name} /> },
  { title: "Correlation key", cell: (it) => <Exact text={it.correlationKey} /> },
  { title: "Correlated", kind: "narrow", cell: (it) => (it.isCorrelated ? "Yes" : "No") },
];

const FULL: readonly Column<BufferedMessage>[] = [
  ...BRIEF,
  { title: "Message ID", kind: "narrow", cell: (it) => it.messageId },
  {
    title: "Published",
    kind: "stamp",
    sort: "publicationDate",
    cell: (it) => <Time at={it.publicationDate} />,
  },
  {
    title: "Expires",
    kind: "stamp",
    sort: "expirationDate",
    cell: (it) => (it.expirationDate ? <Time at={it.expirationDate} /> : "never"),
  },
];

interface Props {
  search: Search;
  /** The order of a list of all messages; absent on the page of one instance. */
  sort?: string;
}

export function MessageList({ search, sort }: Props) {
  const access = useAccess();
  const list = useMessages(search);
  // The dialog keeps its message, even if that expires meanwhile.
  const [opened, setOpened] = useState<{ Dialog: MessageDialog; message: BufferedMessage }>();
  const [outcome, setOutcome] = useState<ComponentChildren>();
  const action = (title: string, Dialog: MessageDialog, applies = (_: string) => true) => ({
    title,
    kind: "action" as const,
    cell: (message: BufferedMessage) =>
      applies(message.name) && (
        <button type="button" onClick={() => setOpened({ Dialog, message })}>
          {title}
        </button>
      ),
  });
  const columns = [
    ...(sort === undefined ? BRIEF : [...FULL, ...tenantColumns(access)]),
    action("Explain", ExplainDialog),
    ...(access.canAny("MESSAGE:DELETE")
      ? [action("Delete", DeleteDialog, (name) => access.can("MESSAGE:DELETE", name))]
      : []),
  ];
  return (
    <>
      <Outcome>{outcome}</Outcome>
      <PagedList
        list={list}
        label="Buffered messages"
        what="buffered messages"
        columns={columns}
        keyOf={(it) => it.messageKey}
        sort={sort ?? ""}
      />
      {opened && (
        <opened.Dialog
          message={opened.message}
          onClose={(result) => {
            setOutcome(result);
            setOpened(undefined);
          }}
        />
      )}
    </>
  );
}
