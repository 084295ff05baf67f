/** The columns of the incident list. */
import type { ComponentChildren } from "preact";
import type { Access } from "../access/access.ts";
import { narrowTenantColumns } from "../access/tenants.tsx";
import { address } from "../address.ts";
import { useDefinition, useModel } from "../api/ask.ts";
import type { Incident } from "../api/types.ts";
import { words } from "../format.ts";
import { Button, Time } from "../parts/small.tsx";
import { State } from "../parts/state.tsx";
import type { Column } from "../parts/table.tsx";
import { hasInstance, isActive } from "./retry.ts";

export const canRetry = (access: Access, it: Incident): boolean =>
  isActive(it) && access.canProcess("UPDATE_PROCESS_INSTANCE", it.processDefinitionId);

interface LinkProps {
  incident: Incident;
  opensRepair?: boolean;
  children: ComponentChildren;
}

/** A link to the incident's instance, with its element selected. */
export function IncidentLink({ incident, opensRepair = false, children }: LinkProps) {
  if (!hasInstance(incident)) return <span>{children}</span>;
  const query = { element: incident.elementId, repair: opensRepair ? incident.incidentKey : "" };
  return <a href={address(["instances", incident.processInstanceKey], query)}>{children}</a>;
}

function ElementName({ of }: { of: Incident }) {
  const model = useModel(of.processDefinitionKey, of.processDefinitionId).data;
  const name = model?.elements.get(of.elementId)?.name ?? of.elementId;
  return <span title={`${name} (${of.elementId})`}>{name}</span>;
}

function ProcessName({ of }: { of: Incident }) {
  const definition = useDefinition(of.processDefinitionKey, of.processDefinitionId).data;
  return (
    <span title={of.processDefinitionId}>
      {definition?.name ?? of.processDefinitionId}{" "}
      {definition && <span class="quiet">v{definition.version}</span>}
    </span>
  );
}

export function incidentColumns(
  access: Access,
  showsState: boolean,
  onRetry: ((it: Incident) => void) | undefined,
): Column<Incident>[] {
  const columns: (Column<Incident> | false)[] = [
    {
      title: "Element",
      sort: "elementId",
      cell: (it) => (
        <IncidentLink incident={it}>
          <ElementName of={it} />
        </IncidentLink>
      ),
    },
    {
      title: "Error message",
      kind: "wide",
      cell: (it) => (
        <IncidentLink incident={it} opensRepair={canRetry(access, it)}>
          <span title={it.errorMessage}>{it.errorMessage || "No message"}</span>
        </IncidentLink>
      ),
    },
    {
      title: "Error type",
      sort: "errorType",
      kind: "narrow",
      cell: (it) => <span title={it.errorType}>{words(it.errorType)}</span>,
    },
    {
      title: "Process",
      sort: "processDefinitionId",
      kind: "narrow",
      cell: (it) => <ProcessName of={it} />,
    },
    ...narrowTenantColumns(access),
    {
      title: "Process instance",
      sort: "processInstanceKey",
      kind: "stamp",
      cell: (it) => <span class="key">{hasInstance(it) ? it.processInstanceKey : "–"}</span>,
    },
    {
      title: "Created",
      sort: "creationTime",
      kind: "stamp",
      cell: (it) => <Time at={it.creationTime} />,
    },
    showsState && {
      title: "State",
      sort: "state",
      cell: (it) => <State state={it.state} isFailure={isActive(it)} />,
    },
    onRetry !== undefined && {
      title: "Actions",
      kind: "action",
      cell: (it) => canRetry(access, it) && <Button onClick={() => onRetry(it)}>Retry</Button>,
    },
  ];
  return columns.filter((it) => it !== false);
}
