/** What is deployed: processes and decisions, their versions, and how to bring out a new one. */

import { useMutation, useQueryClient } from "@tanstack/preact-query";
import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { lacking, permissionText } from "../access/denial.ts";
import { canOpen } from "../access/pages.ts";
import { TenantLabel, tenantColumns, useTenantFilter } from "../access/tenants.tsx";
import { address, change, usePlace } from "../address.ts";
import {
  activeCount,
  isDeleted,
  spansTenants,
  useModel,
  useVersionCounts,
  useVersions,
} from "../api/ask.ts";
import { post } from "../api/client.ts";
import type { Definition } from "../api/types.ts";
import { NotFound } from "../cluster/health.tsx";
import { ConnectorNotices } from "../connectors/notices.tsx";
import { DecisionDefinitions } from "../decisions/definitions.tsx";
import { Diagram } from "../diagram/diagram.tsx";
import { EditFormLinks, EditLink } from "../editor/link.tsx";
import { count } from "../format.ts";
import { DefinitionList } from "../parts/definitions.tsx";
import { ConfirmFooter, Dialog } from "../parts/dialog.tsx";
import { Button, Failed, Key, Nothing } from "../parts/small.tsx";
import { type Column, Table } from "../parts/table.tsx";
import { Tabs, useTab } from "../parts/tabs.tsx";
import { DropField } from "./drop.tsx";
import { StartDialog } from "./start.tsx";
import "./processes.css";

const TABS = [
  { id: "processes", title: "Processes", needs: "PROCESS_DEFINITION:READ_PROCESS_DEFINITION" },
  { id: "decisions", title: "Decisions", needs: "DECISION_DEFINITION:READ_DECISION_DEFINITION" },
] as const;

export function ProcessesPage() {
  const { query } = usePlace();
  const process = query.get("process") ?? "";
  const access = useAccess();
  const tenant = useTenantFilter();
  const tabs = TABS.filter((it) => access.canAny(it.needs));
  const open = useTab(tabs);
  const hint = access.can("RESOURCE:CREATE") ? "Drop a file above to deploy it." : "";
  return (
    <>
      <h1>Processes</h1>
      {access.can("RESOURCE:CREATE") && <DropField />}
      {process !== "" && (
        <OneProcess key={`${tenant} ${process}`} process={process} tenant={tenant} />
      )}
      {open && (
        <section class="sheet">
          <Tabs label="Definition types" tabs={tabs} />
          {open === "decisions" ? (
            <DecisionDefinitions hint={hint} />
          ) : (
            <Processes chosen={process} hint={hint} />
          )}
        </section>
      )}
    </>
  );
}

function Processes({ chosen, hint }: { chosen: string; hint: string }) {
  const access = useAccess();
  const columns: readonly Column<Definition>[] = [
    {
      title: "Process",
      kind: "wide",
      cell: (it) => (
        <a
          href={address(["processes"], {
            process: it.processDefinitionId,
            tenant: access.tenantOf(it),
          })}
          aria-current={it.processDefinitionId === chosen ? "true" : undefined}
        >
          {it.name ?? it.processDefinitionId}
        </a>
      ),
    },
    { title: "ID", kind: "narrow", cell: (it) => it.processDefinitionId },
    ...tenantColumns(access),
    { title: "Version", kind: "number", cell: (it) => it.version },
    { title: "Resource name", kind: "narrow", cell: (it) => it.resourceName },
  ];
  return (
    <DefinitionList
      label="Processes"
      list="process-definitions"
      id="processDefinitionId"
      columns={columns}
      keyOf={(it: Definition) => it.processDefinitionKey}
      hint={hint}
    />
  );
}

/** The versions of one process, with what runs in each. */
function OneProcess({ process, tenant }: { process: string; tenant: string | undefined }) {
  const access = useAccess();
  const canCount =
    canOpen(access, "instances") && access.canProcess("READ_PROCESS_INSTANCE", process);
  const canStart = access.canProcess("CREATE_PROCESS_INSTANCE", process);
  const canDelete = access.can("RESOURCE:DELETE_PROCESS", process);
  const versions = useVersions(process, tenant);
  const counted = useVersionCounts(process, tenant).data;
  const counts = new Map(counted?.map((it) => [it.processDefinitionKey, it]));
  const [shown, setShown] = useState<string>();
  const [started, setStarted] = useState<Definition>();
  const [deleted, setDeleted] = useState<Definition>();
  const newest = versions.data?.find((it) => !isDeleted(it)) ?? versions.data?.[0];
  const isAmbiguous = spansTenants(versions.data);
  const definition = isAmbiguous ? undefined : (shown ?? newest?.processDefinitionKey);
  const selected = versions.data?.find((it) => it.processDefinitionKey === definition);
  const model = useModel(definition, process);
  if (!access.canProcess("READ_PROCESS_DEFINITION", process)) {
    return (
      <Nothing>
        {lacking(permissionText("PROCESS_DEFINITION:READ_PROCESS_DEFINITION", process))}
      </Nothing>
    );
  }
  if (isAmbiguous) return <TenantChoice process={process} versions={versions.data ?? []} />;
  const columns: readonly (Column<Definition> | false)[] = [
    {
      title: "Version",
      cell: (it) => (
        <Button
          class="bare"
          aria-pressed={it === (selected ?? newest)}
          onClick={() => setShown(it.processDefinitionKey)}
        >
          {it.version} {it.versionTag} {isDeleted(it) && "(deleted)"}
        </Button>
      ),
    },
    canCount && {
      title: "Active instances",
      kind: "number",
      cell: (it) => (
        <a
          href={address(["instances"], {
            process,
            tenant: access.tenantOf(it),
            version: String(it.version),
          })}
        >
          {counted ? count(activeCount(counts.get(it.processDefinitionKey))) : "?"}
        </a>
      ),
    },
    {
      title: "Definition key",
      kind: "narrow",
      cell: (it) => <Key value={it.processDefinitionKey} />,
    },
    (canStart || canDelete) && {
      title: "Actions",
      cell: (it) =>
        !isDeleted(it) && (
          <>
            {canStart && (
              <Button class="bare" onClick={() => setStarted(it)}>
                Start
              </Button>
            )}
            {canDelete && (
              <Button class="bare" onClick={() => setDeleted(it)}>
                Delete
              </Button>
            )}
          </>
        ),
    },
  ];
  return (
    <section class="sheet">
      <header class="row">
        <h2>{newest?.name ?? process}</h2>
        {newest && <TenantLabel of={newest} />}
        <span class="end" />
        {definition && <EditLink of={{ process: definition }} />}
        {newest && !isDeleted(newest) && canStart && (
          <Button class="main" onClick={() => setStarted(newest)}>
            Start instance
          </Button>
        )}
        {versions.data?.[1] && (
          <a class="button" href={address(["versions"], { process, tenant })}>
            Compare versions
          </a>
        )}
        <Button onClick={() => change({ process: "" }, "push")}>Close</Button>
      </header>
      <Failed error={versions.error ?? model.error} />
      {versions.data?.length === 0 && (
        <NotFound what={`the process ${process}`}>Process {process} not found.</NotFound>
      )}
      {definition && <ConnectorNotices definition={definition} process={process} />}
      {model.data && (
        <Diagram xml={model.data.xml} process={process} label={`Diagram of ${process}`} />
      )}
      {selected && model.data && <EditFormLinks definition={selected} model={model.data} />}
      {versions.data && versions.data.length > 0 && (
        <Table
          label={`Versions of ${process}`}
          rows={versions.data}
          columns={columns.filter((it) => it !== false)}
          keyOf={(it) => it.processDefinitionKey}
        />
      )}
      {started && <StartDialog definition={started} onClose={() => setStarted(undefined)} />}
      {deleted && <DeleteDialog definition={deleted} onClose={() => setDeleted(undefined)} />}
    </section>
  );
}

function TenantChoice({ process, versions }: { process: string; versions: readonly Definition[] }) {
  return (
    <nav class="sheet padded row" aria-label={`Tenants of ${process}`}>
      Several tenants have the process {process}. Choose one:
      {[...new Set(versions.map((it) => it.tenantId))].sort().map((tenant) => (
        <a key={tenant} class="button" href={address(["processes"], { process, tenant })}>
          {tenant}
        </a>
      ))}
    </nav>
  );
}

function DeleteDialog({ definition, onClose }: { definition: Definition; onClose: () => void }) {
  const client = useQueryClient();
  const tenant = useAccess().tenantOf(definition);
  const remove = useMutation({
    mutationFn: () => post(`/v2/resources/${definition.processDefinitionKey}/deletion`),
    onSuccess: async () => {
      await client.invalidateQueries();
      onClose();
    },
  });
  return (
    <Dialog
      title={`Delete version ${definition.version} of ${definition.processDefinitionId}${tenant ? ` in tenant ${tenant}` : ""}`}
      onClose={onClose}
    >
      <div class="stack">
        <p class="failed">
          No new instance can be started from this version. Active instances continue, and their
          history is kept. This cannot be undone.
        </p>
        <Failed error={remove.error} />
        <ConfirmFooter
          cancel="Keep version"
          onCancel={onClose}
          isDangerous
          disabled={remove.isPending}
          onConfirm={() => remove.mutate()}
        >
          Delete version {definition.version}
        </ConfirmFooter>
      </div>
    </Dialog>
  );
}
