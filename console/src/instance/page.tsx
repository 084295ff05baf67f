/** One process instance: where it stands, why, how it got there, and what can be done. */

import { useQueryClient } from "@tanstack/preact-query";
import { useMemo, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { TenantLabel } from "../access/tenants.tsx";
import { address, change, usePlace } from "../address.ts";
import { useModel } from "../api/ask.ts";
import { Refusal } from "../api/client.ts";
import { useLive } from "../api/live.ts";
import { isPartial } from "../api/paging.ts";
import type { Incident, InstancePage as Page } from "../api/types.ts";
import { Diagram } from "../diagram/diagram.tsx";
import { duration } from "../format.ts";
import { useKeys } from "../keys.ts";
import { ACTIONS, type Action, isOffered } from "../operations/actions.ts";
import { PlanDialog } from "../operations/plan.tsx";
import { Icon } from "../parts/icon.tsx";
import { More } from "../parts/more.tsx";
import { Copy, Failed, Key, Loading, Nothing, Time } from "../parts/small.tsx";
import { State } from "../parts/state.tsx";
import { RepairDrawer } from "../repair/drawer.tsx";
import { ROWS_STEP, useInstance } from "./ask.ts";
import { ModifyDialog } from "./modify.tsx";
import { Details } from "./tabs.tsx";
import { Timeline } from "./timeline.tsx";
import { tokensOf } from "./tokens.ts";
import { Waits } from "./waits.tsx";
import "./instance.css";

export function InstancePage({ instance }: { instance: string }) {
  const client = useQueryClient();
  const [rows, setRows] = useState(ROWS_STEP);
  const asked = useInstance(instance, rows, usePlace().query.has("repair"));
  useLive({ instances: [instance] }, () => client.invalidateQueries({ queryKey: ["changing"] }));
  if (asked.data)
    return <Shown page={asked.data} error={asked.error} onMore={() => setRows(rows + ROWS_STEP)} />;
  if (asked.error instanceof Refusal && asked.error.status === 404) {
    return (
      <Nothing>
        {asked.error.message} <a href={address(["instances"])}>To the list</a>
      </Nothing>
    );
  }
  return asked.error ? <Failed error={asked.error} /> : <Loading />;
}

const isOpen = (it: Incident): boolean => it.state === "ACTIVE" || it.state === "PENDING";

function Shown({ page, error, onMore }: { page: Page; error: unknown; onMore: () => void }) {
  const { query } = usePlace();
  const access = useAccess();
  const process = page.instance.processDefinitionId;
  const model = useModel(page.instance.processDefinitionKey, process);
  const canRepair = isOffered(access, ACTIONS.repair, process);
  const element = query.get("element") || undefined;
  const incidents = page.incidents.items.filter(isOpen);
  const repaired = page.incidents.items.find((it) => it.incidentKey === query.get("repair"));
  const badges = useMemo(() => tokensOf(page), [page]);
  const taken = useMemo(() => new Set(page.sequenceFlows.map((it) => it.elementId)), [page]);
  const repair = (incident: Incident | undefined) =>
    change({ repair: incident?.incidentKey ?? "" }, "push");
  useKeys({ r: () => canRepair && repair(incidents[0]) });
  return (
    <>
      <Head page={page} />
      <Failed error={error} />
      <Incidents
        page={page}
        incidents={incidents}
        onRepair={canRepair ? repair : undefined}
        onMore={onMore}
      />
      <Waits page={page} model={model.data} />
      <div class="columns">
        {access.canProcess("READ_PROCESS_DEFINITION", process) && (
          <div class="sheet">
            <Failed error={model.error} />
            {model.data && (
              <Diagram
                xml={model.data.xml}
                process={process}
                label="Diagram; the timeline beside it tells the same in words"
                badges={badges}
                taken={taken}
                selected={element}
                onSelect={(id) => change({ element: id === element ? "" : id }, "push")}
              />
            )}
          </div>
        )}
        <Timeline page={page} element={element} onMore={onMore} />
      </div>
      <Details page={page} model={model.data} element={element} onMore={onMore} />
      {repaired && canRepair && (
        <RepairDrawer
          key={repaired.incidentKey}
          page={page}
          incident={repaired}
          model={model.data}
          onClose={() => change({ repair: "" })}
        />
      )}
    </>
  );
}

function Head({ page }: { page: Page }) {
  const { instance } = page;
  const access = useAccess();
  const offers = (it: Action) => isOffered(access, it, instance.processDefinitionId);
  const [action, setAction] = useState<Action>();
  const [isModifying, setIsModifying] = useState(false);
  const isRunning = instance.endDate === null;
  const others = [ACTIONS.migrate, ACTIONS.suspend, ACTIONS.resume, ACTIONS.cancel, ACTIONS.delete];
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
        <span class="end row">
          {isRunning && offers(ACTIONS.move) && (
            <button type="button" onClick={() => setIsModifying(true)}>
              Modify
            </button>
          )}
          {others
            .filter((one) => offers(one) && one.refusal(instance) === undefined)
            .map((one) => (
              <button
                type="button"
                key={one.id}
                class={one.danger ? "danger" : ""}
                onClick={() => setAction(one)}
              >
                {one.title}
                {one.danger && " instance"}
              </button>
            ))}
        </span>
      </header>
      {action && (
        <PlanDialog
          action={action}
          keys={[instance.processInstanceKey]}
          onClose={() => setAction(undefined)}
        />
      )}
      {isModifying && <ModifyDialog page={page} onClose={() => setIsModifying(false)} />}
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

const INCIDENTS_SHOWN = 3;
const INCIDENTS_STEP = 50;

function Incidents({
  page,
  incidents,
  onRepair,
  onMore,
}: {
  page: Page;
  incidents: readonly Incident[];
  onRepair: ((it: Incident) => void) | undefined;
  onMore: () => void;
}) {
  const [shown, setShown] = useState(INCIDENTS_SHOWN);
  // Open incidents are sorted first, so more of them can only follow an open one.
  const hasMore = incidents.length === page.incidents.items.length && isPartial(page.incidents);
  const more = () => {
    setShown(shown + INCIDENTS_STEP);
    if (hasMore && shown + INCIDENTS_STEP > incidents.length) onMore();
  };
  const names = new Map(page.elementInstances.items.map((it) => [it.elementId, it.elementName]));
  return (
    <>
      {incidents.slice(0, shown).map((it) => (
        <div class="failed incident-line" key={it.incidentKey}>
          <Icon name="incident" />
          <span>
            <b>{names.get(it.elementId) ?? it.elementId}</b>
            {it.processInstanceKey !== page.instance.processInstanceKey && (
              <>
                {" "}
                in{" "}
                <a href={address(["instances", it.processInstanceKey], { repair: it.incidentKey })}>
                  a called instance
                </a>
              </>
            )}
            : {it.errorMessage}
          </span>
          {onRepair && it.processInstanceKey === page.instance.processInstanceKey && (
            <button type="button" class="main" onClick={() => onRepair(it)}>
              Repair
            </button>
          )}
        </div>
      ))}
      <More
        shown={Math.min(shown, incidents.length)}
        page={{ totalItems: incidents.length, hasMoreTotalItems: hasMore }}
        what="incidents"
        onMore={more}
      />
    </>
  );
}
