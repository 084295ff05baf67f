/** What the list of instances shows of each. */
import { address } from "../address.ts";
import type { ProcessInstance } from "../api/types.ts";
import { Icon } from "../parts/icon.tsx";
import { Time } from "../parts/small.tsx";
import { State } from "../parts/state.tsx";
import type { Column } from "../parts/table.tsx";
import type { Standing } from "./list.ts";
import { OPTIONAL, type Optional, type Shown, type Values } from "./shown.ts";

export function columns(
  shown: Shown,
  standings: ReadonlyMap<string, Standing> | undefined,
  values: Values | undefined,
): Column<ProcessInstance>[] {
  const optional = optionalColumns(standings);
  return [
    BUSINESS,
    ...(Object.keys(OPTIONAL) as Optional[])
      .filter((id) => shown.columns.includes(id))
      .map((id) => ({ title: OPTIONAL[id], ...optional[id] })),
    ...shown.variables.map((name) => ({
      title: name,
      cell: (it: ProcessInstance) => {
        const value = values?.get(it.processInstanceKey)?.get(name);
        return (
          <span class="value" title={value}>
            {value}
          </span>
        );
      },
    })),
  ];
}

const BUSINESS: Column<ProcessInstance> = {
  title: "Business ID",
  sort: "business",
  cell: (it) => (
    <a href={address(["instances", it.processInstanceKey])}>
      {it.businessId ?? it.processInstanceKey}
    </a>
  ),
};

const optionalColumns = (
  standings: ReadonlyMap<string, Standing> | undefined,
): Record<Optional, Omit<Column<ProcessInstance>, "title">> => ({
  process: {
    sort: "process",
    kind: "narrow",
    cell: (it) => (
      <span title={it.processDefinitionId}>
        {it.processDefinitionName ?? it.processDefinitionId}{" "}
        <span class="quiet">v{it.processDefinitionVersion}</span>
      </span>
    ),
  },
  stands: {
    kind: "wide",
    cell: (it) => <Stands instance={it} standing={standings?.get(it.processInstanceKey)} />,
  },
  started: { sort: "started", kind: "narrow", cell: (it) => <Time at={it.startDate} /> },
  change: {
    kind: "narrow",
    cell: (it) => <Time at={it.endDate ?? standings?.get(it.processInstanceKey)?.since ?? null} />,
  },
  ended: { sort: "ended", kind: "narrow", cell: (it) => <Time at={it.endDate} /> },
  key: {
    sort: "key",
    kind: "narrow",
    cell: (it) => <span class="key">{it.processInstanceKey}</span>,
  },
});

function Stands({
  instance,
  standing,
}: {
  instance: ProcessInstance;
  standing: Standing | undefined;
}) {
  if (instance.endDate !== null) return <State state={instance.state} />;
  const names = standing?.names.join(", ") ?? "…";
  if (instance.hasIncident) {
    return (
      <span title={standing?.incident}>
        <span class="state incident">
          <Icon name="incident" /> {(standing && names) || "Incident"}
        </span>{" "}
        <span class="quiet">{standing?.incident}</span>
      </span>
    );
  }
  return (
    <span title={names}>
      <State state={instance.state} /> <span class="quiet">{names}</span>
    </span>
  );
}
