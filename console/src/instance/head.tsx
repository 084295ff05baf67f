/** The head of an instance's page: its callers, its state and its actions. */

import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { canOpen } from "../access/pages.ts";
import { TenantLabel } from "../access/tenants.tsx";
import { address } from "../address.ts";
import type { InstancePage as Page } from "../api/types.ts";
import { EditModelLink } from "../editor/link.tsx";
import { duration } from "../format.ts";
import { ACTIONS, type Action, isOffered } from "../operations/actions.ts";
import { PlanDialog } from "../operations/plan.tsx";
import { Menu } from "../parts/menu.tsx";
import { Button, Copy, Key, Time } from "../parts/small.tsx";
import { State } from "../parts/state.tsx";

interface Props {
  page: Page;
  /** The buttons of the diagram's modes. */
  children: preact.ComponentChildren;
}

export function Head({ page, children }: Props) {
  const { instance } = page;
  const access = useAccess();
  const offers = (it: Action) => isOffered(access, it, instance.processDefinitionId);
  const [action, setAction] = useState<Action>();
  const isRunning = instance.endDate === null;
  const offered = [
    ACTIONS.migrate,
    ACTIONS.suspend,
    ACTIONS.resume,
    ACTIONS.cancel,
    ACTIONS.delete,
  ].filter((it) => offers(it) && it.refusal(instance) === undefined);
  const others = offered.filter((it) => it !== ACTIONS.migrate);
  const canEdit =
    canOpen(access, "editor") &&
    access.canProcess("READ_PROCESS_DEFINITION", instance.processDefinitionId);
  const button = (it: Action) => (
    <Button key={it.id} class={it.danger ? "danger" : ""} onClick={() => setAction(it)}>
      {it.title}
      {it.danger && " instance"}
    </Button>
  );
  const lasted =
    Date.parse(instance.endDate ?? new Date().toISOString()) - Date.parse(instance.startDate);
  return (
    <>
      <Callers page={page} />
      <header class="row">
        <h1>{instance.businessId ?? instance.processInstanceKey}</h1>
        <a
          href={address(["instances"], {
            process: instance.processDefinitionId,
            tenant: access.tenantOf(instance),
            version: String(instance.processDefinitionVersion),
          })}
        >
          {instance.processDefinitionName ?? instance.processDefinitionId} v
          {instance.processDefinitionVersion}
        </a>
        <TenantLabel of={instance} />
        <State state={instance.state} hasIncident={instance.hasIncident} />
        <span class="quiet">
          {isRunning ? "for" : "took"} {duration(lasted)}, started <Time at={instance.startDate} />
        </span>
        {instance.businessId ? (
          <Key value={instance.processInstanceKey} />
        ) : (
          <Copy text={instance.processInstanceKey} what="the key" />
        )}
        <span class="end row instance-actions">
          <span class="segmented">{children}</span>
          {offered.includes(ACTIONS.migrate) && button(ACTIONS.migrate)}
          {(others.length > 0 || canEdit) && (
            <Menu title="More" class="button">
              {canEdit && <EditModelLink instance={instance} />}
              {others.map(button)}
            </Menu>
          )}
        </span>
      </header>
      {action && (
        <PlanDialog
          action={action}
          keys={[instance.processInstanceKey]}
          onClose={() => setAction(undefined)}
        />
      )}
    </>
  );
}

/** Callers that are shown at each end of a long chain. */
const ENDS = 2;

function Callers({ page: { callHierarchy, instance } }: { page: Page }) {
  const callers = callHierarchy.filter(
    (it) => it.processInstanceKey !== instance.processInstanceKey,
  );
  if (callers.length === 0) return null;
  const hidden = callers.slice(ENDS, -ENDS);
  const link = (it: (typeof callers)[number]) => (
    <li key={it.processInstanceKey}>
      <a href={address(["instances", it.processInstanceKey])}>{it.processDefinitionName}</a>
    </li>
  );
  return (
    <nav aria-label="Called by">
      <ol class="callers">
        {callers.slice(0, ENDS).map(link)}
        {hidden.length > 0 && (
          <li>
            <details>
              <summary>{hidden.length} more</summary>
              <ol class="callers">{hidden.map(link)}</ol>
            </details>
          </li>
        )}
        {callers.slice(Math.max(ENDS, callers.length - ENDS)).map(link)}
      </ol>
    </nav>
  );
}
