/** A list of buffered messages, with their actions. */
import { useAccess } from "../access/context.ts";
import { tenantColumns } from "../access/tenants.tsx";
import type { Search } from "../api/paging.ts";
import type { BufferedMessage } from "../api/schema.ts";
import { PagedList } from "../parts/list.tsx";
import { Time } from "../parts/small.tsx";
import type { Column } from "../parts/table.tsx";
import { useMessages } from "./api.ts";
import { useRowDialogs } from "./command.tsx";
import { DeleteDialog, Exact, ExplainDialog } from "./message-dialogs.tsx";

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
  const { action, outcome, dialog } = useRowDialogs<BufferedMessage>();
  const columns = [
    ...(sort === undefined ? BRIEF : [...FULL, ...tenantColumns(access)]),
    action("Explain", ExplainDialog),
    ...(access.canAny("MESSAGE:DELETE")
      ? [action("Delete", DeleteDialog, (it) => access.can("MESSAGE:DELETE", it.name))]
      : []),
  ];
  return (
    <>
      {outcome}
      <PagedList
        list={list}
        label="Buffered messages"
        what="buffered messages"
        columns={columns}
        keyOf={(it) => it.messageKey}
        sort={sort ?? ""}
      />
      {dialog}
    </>
  );
}
