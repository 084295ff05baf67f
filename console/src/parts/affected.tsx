/** Names the processes and tenants that a command is about to change. */
import { useAccess } from "../access/context.ts";
import { count, many } from "../format.ts";

const LISTED_MAX = 12;

interface Item {
  processDefinitionId: string;
  processDefinitionName?: string | null;
  tenantId: string;
}

/** `noun` is the singular of what the items are. */
export function Affected({ items, noun }: { items: readonly Item[]; noun: string }) {
  const access = useAccess();
  const tenants = [...new Set(items.map((it) => it.tenantId))].sort();
  const groups = [...Map.groupBy(items, (it) => `${it.tenantId} ${it.processDefinitionId}`)].sort(
    ([one], [other]) => one.localeCompare(other),
  );
  const lines = groups.map(([key, { 0: first, length }]) => (
    <li key={key}>
      {many(length, noun)} of <b>{first?.processDefinitionName ?? first?.processDefinitionId}</b>
      {first && access.tenantOf(first) && ` in tenant ${first.tenantId}`}
    </li>
  ));
  return (
    <section class="stack" aria-label="Affected processes">
      {tenants.length > 1 && (
        <p class="told warned">
          This covers {count(tenants.length)} tenants: {tenants.join(", ")}.
        </p>
      )}
      <ul class="plain">{lines.slice(0, LISTED_MAX)}</ul>
      {lines.length > LISTED_MAX && (
        <details>
          <summary>{count(lines.length - LISTED_MAX)} more</summary>
          <ul class="plain">{lines.slice(LISTED_MAX)}</ul>
        </details>
      )}
    </section>
  );
}
