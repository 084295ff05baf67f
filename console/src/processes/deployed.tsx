/** The result of a deployment, and the next steps: start an instance, or migrate those of older versions. */
import { useMutation } from "@tanstack/preact-query";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { PageLink } from "../access/link.tsx";
import { canOpen } from "../access/pages.ts";
import { address } from "../address.ts";
import { activeCount, useVersionCounts } from "../api/ask.ts";
import type { DeployedProcess, Deployment, DeploymentEntry } from "../api/schema.ts";
import { count, many } from "../format.ts";
import { apiFilter, readFilter } from "../instances/filter.ts";
import { allKeys, PLAN_MAX } from "../instances/list.ts";
import { ACTIONS, isOffered } from "../operations/actions.ts";
import { PlanDialog } from "../operations/plan.tsx";
import { Icon } from "../parts/icon.tsx";
import { Button, Failed } from "../parts/small.tsx";
import { StartDialog } from "./start.tsx";

interface Props {
  deployment: Deployment;
  /** The main button; by default the one that closes. */
  next?: ComponentChildren;
  onClose: () => void;
}

export function Deployed({ deployment, next, onClose }: Props) {
  return (
    <>
      <ul class="plain">
        {deployment.deployments.map((entry) => (
          <li key={JSON.stringify(entry)} class="stack">
            <p class="told">
              <Icon name="done" />
              <Entry entry={entry} onFollow={onClose} />
            </p>
            {entry.processDefinition && <NextSteps process={entry.processDefinition} />}
          </li>
        ))}
      </ul>
      {deployment.warnings?.map((warning) => (
        <p key={warning} class="told warned">
          <Icon name="incident" /> <span>{warning}</span>
        </p>
      ))}
      <footer class="row">
        <span class="end" />
        <Button class={next ? "" : "main"} onClick={onClose}>
          Close
        </Button>
        {next}
      </footer>
    </>
  );
}

function Entry({ entry, onFollow }: { entry: DeploymentEntry; onFollow: () => void }) {
  const access = useAccess();
  const { processDefinition: process, decisionDefinition: decision } = entry;
  if (process) {
    const query = { process: process.processDefinitionId, tenant: access.tenantOf(process) };
    return (
      <a href={address(["processes"], query)} onClick={onFollow}>
        {process.processDefinitionId} version {process.processDefinitionVersion}
      </a>
    );
  }
  if (decision) {
    const query = { decision: decision.decisionDefinitionId, tenant: access.tenantOf(decision) };
    return (
      <PageLink to={["decisions"]} query={query}>
        {decision.decisionDefinitionId} version {decision.version}
      </PageLink>
    );
  }
  const other = entry.decisionRequirements ?? entry.form ?? entry.resource;
  return (
    <span>
      {other?.resourceName} version {other?.version}
    </span>
  );
}

function NextSteps({ process }: { process: DeployedProcess }) {
  const access = useAccess();
  const { processDefinitionId: id, processDefinitionVersion: version } = process;
  const [isStarting, setIsStarting] = useState(false);
  const tenant = access.tenantOf(process);
  const counts = useVersionCounts(id, tenant);
  const keys = useMutation({
    mutationFn: (from: number) => {
      const query = new URLSearchParams({ process: id, version: `${from}`, tenant: tenant ?? "" });
      return allKeys({ filter: apiFilter(readFilter(query)) }, PLAN_MAX);
    },
  });
  const older = (counts.data ?? [])
    .filter((it) => it.processDefinitionVersion < version && activeCount(it) > 0)
    .filter((it) => isOffered(access, ACTIONS.migrate, id, activeCount(it)))
    .sort((a, b) => b.processDefinitionVersion - a.processDefinitionVersion);
  return (
    <div class="row">
      {access.canProcess("CREATE_PROCESS_INSTANCE", id) && (
        <Button onClick={() => setIsStarting(true)}>Start instance</Button>
      )}
      {older.map((it) => (
        <Button
          key={it.processDefinitionKey}
          disabled={keys.isPending}
          onClick={() => keys.mutate(it.processDefinitionVersion)}
        >
          Migrate {activeCount(it) > PLAN_MAX && `${count(PLAN_MAX)} of the `}
          {many(activeCount(it), "instance")} of version {it.processDefinitionVersion}
        </Button>
      ))}
      {version > 1 && canOpen(access, "versions") && (
        <a href={address(["versions"], { process: id, tenant })}>Compare and migrate</a>
      )}
      <Failed error={counts.error ?? keys.error} />
      {keys.data && <PlanDialog action={ACTIONS.migrate} keys={keys.data} onClose={keys.reset} />}
      {isStarting && (
        <StartDialog
          definition={{ ...process, version, name: null }}
          onClose={() => setIsStarting(false)}
        />
      )}
    </div>
  );
}
