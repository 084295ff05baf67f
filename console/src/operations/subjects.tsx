/** Names a batch operation, and the processes and tenants of its items. */
import type { Access } from "../access/access.ts";
import { useAccess } from "../access/context.ts";
import type { BatchOperation } from "../api/types.ts";
import { words } from "../format.ts";

export const titleOf = (it: BatchOperation): string =>
  it.isCorrection ? "Correction" : words(it.batchOperationType);

type Subject = BatchOperation["subjects"][number];

/** Decision evaluations have no process. Otherwise a missing id is one that the user may not read. */
function processesOf({ batchOperationType }: BatchOperation, subjects: readonly Subject[]): string {
  if (batchOperationType === "DELETE_DECISION_INSTANCE") return "";
  const ids = subjects.map((it) => it.processDefinitionId ?? "(no permission)");
  return [...new Set(ids)].sort().join(", ");
}

/** One line for each tenant. */
function linesOf(operation: BatchOperation, access: Access): string[] {
  return [...Map.groupBy(operation.subjects, (it) => access.tenantOf(it))]
    .map(([tenant, subjects]) => [processesOf(operation, subjects), tenant && `tenant ${tenant}`])
    .map((parts) => parts.filter(Boolean).join(" in "))
    .filter(Boolean);
}

/** The second line of a table cell. */
export function SubjectLine({ of }: { of: BatchOperation }) {
  const text = linesOf(of, useAccess()).join("; ");
  return (
    <div class="second-line" title={text}>
      {text}
    </div>
  );
}

export function Subjects({ of }: { of: BatchOperation }) {
  const lines = linesOf(of, useAccess());
  if (lines.length === 0) return null;
  return (
    <ul class="plain" aria-label="Affected processes">
      {lines.map((it) => (
        <li key={it}>Applies to {it}</li>
      ))}
    </ul>
  );
}
