/** The subject of a batch operation's item: a process instance or a decision evaluation. */
import { PageLink } from "../access/link.tsx";
import type { BatchItem, BatchOperation } from "../api/types.ts";

export const itemTitle = ({ batchOperationType }: BatchOperation): string =>
  batchOperationType === "DELETE_DECISION_INSTANCE" ? "Decision evaluation" : "Process instance";

export function ItemKey({ of: { itemKey, processInstanceKey } }: { of: BatchItem }) {
  if (processInstanceKey === "-1") return <span class="key">{itemKey}</span>;
  return (
    <PageLink to={["instances", processInstanceKey]}>
      <span class="key">{processInstanceKey}</span>
    </PageLink>
  );
}
