/** The analytics page: a list of processes, or the report of one or two versions of a process. */
import { useAccess } from "../access/context.ts";
import { lacking, permissionText } from "../access/denial.ts";
import { TenantFilter, TenantLabel, tenantColumns, useTenantFilter } from "../access/tenants.tsx";
import { address, usePlace } from "../address.ts";
import { spansTenants, useVersions } from "../api/ask.ts";
import type { Definition } from "../api/types.ts";
import { NotFound } from "../cluster/health.tsx";
import { duration, fullMoment } from "../format.ts";
import { DefinitionList } from "../parts/definitions.tsx";
import { Failed, LoadingOrFailed, Nothing } from "../parts/small.tsx";
import type { Column } from "../parts/table.tsx";
import { type Side, useAnalytics } from "./api.ts";
import { Charts } from "./chart.tsx";
import { Filters } from "./filters.tsx";
import { Heatmaps } from "./heatmap.tsx";
import { OpenIncidents } from "./open-incidents.tsx";
import { type Range, readRange } from "./range.ts";
import { Summary } from "./summary.tsx";
import "./analytics.css";

export function AnalyticsPage() {
  const process = usePlace().query.get("process") ?? "";
  const access = useAccess();
  if (process === "") return <Processes />;
  const missing = (["READ_PROCESS_INSTANCE", "READ_PROCESS_DEFINITION"] as const).find(
    (it) => !access.canProcess(it, process),
  );
  if (missing) {
    return <Nothing>{lacking(permissionText(`PROCESS_DEFINITION:${missing}`, process))}</Nothing>;
  }
  return <Process process={process} />;
}

function Processes() {
  const access = useAccess();
  const link = (it: Definition) => {
    const [process, name] = [it.processDefinitionId, it.name || it.processDefinitionId];
    if (!access.canProcess("READ_PROCESS_INSTANCE", process)) return name;
    return <a href={address(["analytics"], { process, tenant: access.tenantOf(it) })}>{name}</a>;
  };
  const columns: readonly Column<Definition>[] = [
    { title: "Process", kind: "wide", cell: link },
    { title: "ID", cell: (it) => it.processDefinitionId },
    ...tenantColumns(access),
    { title: "Latest version", kind: "number", cell: (it) => it.version },
  ];
  return (
    <>
      <h1>Analytics</h1>
      <p class="quiet">Choose a process to see its throughput, durations and heatmap.</p>
      <section class="sheet">
        <DefinitionList
          label="Processes"
          list="process-definitions"
          id="processDefinitionId"
          columns={columns}
          keyOf={(it) => it.processDefinitionKey}
          hint=""
        />
      </section>
    </>
  );
}

function Process({ process }: { process: string }) {
  const { query } = usePlace();
  const { data: versions, error } = useVersions(process, useTenantFilter());
  if (!versions) return <LoadingOrFailed error={error} />;
  const all = <a href={address(["analytics"])}>All processes</a>;
  const latest = versions[0];
  if (!latest) {
    return (
      <NotFound what={`the process ${process}`}>
        No process has the ID "{process}". {all}
      </NotFound>
    );
  }
  if (spansTenants(versions)) {
    return (
      <div class="row">
        Several tenants have a process "{process}". Choose one. <TenantFilter class="row quiet" />
      </div>
    );
  }
  const version = query.get("version") || String(latest.version);
  const wanted = [...new Set([version, query.get("compare") || version])];
  const chosen = wanted.flatMap((it) => versions.find((one) => String(one.version) === it) ?? []);
  const unknown = wanted.find((it) => !chosen.some((one) => String(one.version) === it));
  const range = readRange(query);
  return (
    <>
      <div class="row">
        <h1>Analytics: {latest.name || process}</h1>
        <TenantLabel of={latest} />
        <span class="end">{all}</span>
      </div>
      <Filters versions={versions} version={version} range={range} />
      <OpenIncidents of={latest} />
      {unknown === undefined ? (
        <Report definitions={chosen} range={range} />
      ) : (
        <Nothing>This process has no version {unknown}. Choose another above.</Nothing>
      )}
    </>
  );
}

function Report({ definitions, range }: { definitions: readonly Definition[]; range: Range }) {
  const { data: sides, error } = useAnalytics(definitions, range);
  if (!sides) return <LoadingOrFailed error={error} />;
  return (
    <div class="analytics stack">
      <Failed error={error}>The numbers below are from an earlier request.</Failed>
      <Coverage sides={sides} />
      <Summary sides={sides} />
      <Charts sides={sides} />
      <Heatmaps sides={sides} />
    </div>
  );
}

/** The exact range, and what the history lacks of it. */
function Coverage({ sides }: { sides: readonly Side[] }) {
  const [first] = sides;
  if (!first) return null;
  const { from, to, resolutionMs, historySince } = first;
  return (
    <>
      {sides.some((it) => !it.historyComplete) && (
        <p class="told warned">
          The history is incomplete, so these numbers may be too low: a broker has missed part of
          the log or evicted instances.
        </p>
      )}
      <p class="quiet">
        {fullMoment(from)} to {fullMoment(to)}, in intervals of {duration(resolutionMs)}.
        {historySince &&
          Date.parse(historySince) > Date.parse(from) &&
          ` Instances that ended before ${fullMoment(historySince)} may be missing from the history.`}
      </p>
    </>
  );
}
