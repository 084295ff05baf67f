/** The list of decision definitions. */
import type { ComponentChildren } from "preact";
import { useAccess } from "../access/context.ts";
import { tenantColumns } from "../access/tenants.tsx";
import { address } from "../address.ts";
import type { DecisionDefinition } from "../api/types.ts";
import { DefinitionList } from "../parts/definitions.tsx";
import type { Column } from "../parts/table.tsx";

export function DecisionDefinitions({ hint }: { hint: ComponentChildren }) {
  const access = useAccess();
  const link = (it: DecisionDefinition) =>
    address(["decisions"], { decision: it.decisionDefinitionId, tenant: access.tenantOf(it) });
  const columns: readonly Column<DecisionDefinition>[] = [
    {
      title: "Decision",
      kind: "wide",
      cell: (it) => <a href={link(it)}>{it.name || it.decisionDefinitionId}</a>,
    },
    { title: "ID", cell: (it) => it.decisionDefinitionId },
    ...tenantColumns(access),
    { title: "Requirements graph", kind: "narrow", cell: (it) => it.decisionRequirementsName },
    { title: "Latest version", kind: "number", cell: (it) => it.version },
  ];
  return (
    <DefinitionList
      label="Decisions"
      list="decision-definitions"
      id="decisionDefinitionId"
      columns={columns}
      keyOf={(it: DecisionDefinition) => it.decisionDefinitionKey}
      hint={hint}
    />
  );
}
