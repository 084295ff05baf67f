/** Names a batch operation, and the processes and tenants of its items. */
import type { Access } from "../access/access.ts";
import { useAccess } from "../access/context.ts";
import type { BatchOperation } from "../api/types.ts";
import { words } from "../format.ts";
import type { Column } from "../parts/table.tsx";

export const titleOf = (it: BatchOperation): string =>
  it.isCorrection ? "Correction" : words(it.batchOperationType);

type Subject = BatchOperation["subjects"][number];

const listed = (names: readonly string[]): string => [...new Set(names)].sort().join(", ");

/** Decision evaluations have no process. Otherwise a missing id is one that the user may not read. */
function processesOf({ batchOperationType }: BatchOperation, subjects: readonly Subject[]): string {
  if (batchOperationType === "DELETE_DECISION_INSTANCE") return "";
  return listed(subjects.map((it) => it.processDefinitionId ?? "(no permission)"));
}

const clipped = (text: string) => <span title={text}>{text}</span>;

export function subjectColumns(access: Access): Column<BatchOperation>[] {
  const process: Column<BatchOperation> = {
    title: "Process",
    cell: (it) => clipped(processesOf(it, it.subjects)),
  };
  const tenant: Column<BatchOperation> = {
    title: "Tenant",
    kind: "narrow",
    cell: (it) => clipped(listed(it.subjects.map(({ tenantId }) => tenantId))),
  };
  return access.session.multiTenancy ? [process, tenant] : [process];
}

/** One line for each tenant. */
export function Subjects({ of }: { of: BatchOperation }) {
  const access = useAccess();
  const lines = [...Map.groupBy(of.subjects, (it) => access.tenantOf(it))]
    .map(([tenant, subjects]) => {
      const processes = processesOf(of, subjects);
      const parts = [tenant && `Tenant: ${tenant}`, processes && `Process: ${processes}`];
      return parts.filter(Boolean).join(" · ");
    })
    .filter(Boolean);
  if (lines.length === 0) return null;
  return (
    <ul class="plain" aria-label="Affected processes">
      {lines.map((it) => (
        <li key={it}>{it}</li>
      ))}
    </ul>
  );
}
