/** One process instance: where it stands, why, how it got there, and what can be done. */

import { useQueryClient } from "@tanstack/preact-query";
import { useEffect, useMemo, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { address, change, usePlace } from "../address.ts";
import { useModel } from "../api/ask.ts";
import { Refusal } from "../api/client.ts";
import { useLive } from "../api/live.ts";
import type { Incident, InstancePage as Page } from "../api/types.ts";
import { NotFound } from "../cluster/health.tsx";
import { ConnectorNotices } from "../connectors/notices.tsx";
import { waitingElements } from "../connectors/unserved.ts";
import { Diagram } from "../diagram/diagram.tsx";
import { useKeys } from "../keys.ts";
import { ancestorsOf } from "../model/elements.ts";
import { ACTIONS, isOffered } from "../operations/actions.ts";
import { lazy } from "../parts/lazy.tsx";
import { Button, Failed, LoadingOrFailed } from "../parts/small.tsx";
import { RepairDrawer } from "../repair/drawer.tsx";
import { isOpen } from "../repair/outcome.ts";
import { ROWS_STEP, useInstance } from "./ask.ts";
import { Head } from "./head.tsx";
import { History } from "./history.tsx";
import { Incidents } from "./incidents.tsx";
import { useDraft } from "./modify/draft.ts";
import { ModifyPanel } from "./modify/panel.tsx";
import { chooseTarget } from "./modify/picker.tsx";
import { preview } from "./modify/plan.ts";
import { NO_SELECTION, selecting, useSelection } from "./selection.ts";
import { StepPanel } from "./step/panel.tsx";
import { Details } from "./tabs.tsx";
import { Waits } from "./waits.tsx";
import { InstanceWarnings } from "./warnings.tsx";
import "./instance.css";

const Replay = lazy(async () => (await import("./replay/replay.tsx")).Replay);

export function InstancePage({ instance }: { instance: string }) {
  const client = useQueryClient();
  const [rows, setRows] = useState(ROWS_STEP);
  const { query } = usePlace();
  const asked = useInstance(instance, rows, query.has("repair") || query.has("mode"));
  useLive({ instances: [instance] }, () => client.invalidateQueries({ queryKey: ["changing"] }));
  if (asked.data)
    return <Shown page={asked.data} error={asked.error} onMore={() => setRows(rows + ROWS_STEP)} />;
  if (asked.error instanceof Refusal && asked.error.status === 404) {
    return (
      <NotFound what="this process instance">
        {asked.error.message} <a href={address(["instances"])}>To the list</a>
      </NotFound>
    );
  }
  return <LoadingOrFailed error={asked.error} />;
}

const NO_REPLAY = { replay: "", find: "", tokens: "" };

function Shown({ page, error, onMore }: { page: Page; error: unknown; onMore: () => void }) {
  const { query } = usePlace();
  const access = useAccess();
  const { processInstanceKey: key, processDefinitionId: process } = page.instance;
  const {
    data: model,
    error: modelError,
    isLoading: isModelLoading,
  } = useModel(page.instance.processDefinitionKey, process);
  const selection = useSelection(key, model);
  const draft = useDraft(key);
  const modes = [
    {
      id: "step",
      title: "Step through",
      can: access.canProcess("UPDATE_PROCESS_INSTANCE", process),
    },
    { id: "modify", title: "Modify", can: isOffered(access, ACTIONS.move, process) },
  ].filter((it) => it.can);
  const mode = modes.find((it) => it.id === query.get("mode"))?.id;
  const isReplayed = query.has("replay");
  const setMode = (id: string) => change({ ...NO_REPLAY, mode: id }, "push");
  const toggleReplay = () =>
    change({ ...NO_REPLAY, mode: "", replay: isReplayed ? "" : "last" }, "push");
  useEffect(() => {
    draft.setPending(undefined);
    document.querySelector(".workbench")?.scrollIntoView({ block: "nearest" });
  }, [mode]);

  const canRepair = isOffered(access, ACTIONS.repair, process);
  const incidents = page.incidents.items.filter(isOpen);
  const repaired = page.incidents.items.find((it) => it.incidentKey === query.get("repair"));
  const repair = (incident: Incident | undefined) => {
    const selects = incident?.processInstanceKey === key && selecting(incident);
    change({ ...selects, repair: incident?.incidentKey ?? "" }, "push");
  };
  const selectedKey = selection.path?.at(-1)?.element.elementInstanceKey;
  useKeys({
    ...(draft.pending && { Escape: () => draft.setPending(undefined) }),
    r: () =>
      canRepair &&
      repair(incidents.find((it) => it.elementInstanceKey === selectedKey) ?? incidents[0]),
  });

  const planned = useMemo(
    () => preview(page, mode === "modify" ? draft.steps : []),
    [page, mode, draft.steps],
  );
  const taken = useMemo(() => new Set(page.sequenceFlows.map((it) => it.elementId)), [page]);
  const onSelect = (clicked: string | undefined) => {
    // Flows, pools, annotations and the elements of other processes count as background.
    const id = model && clicked && ancestorsOf(model, clicked).includes(process) ? clicked : "";
    if (draft.pending && model) {
      const { ancestor: _, ...step } = draft.pending;
      if (id) chooseTarget(page, model, draft, { ...step, to: id });
      return;
    }
    const keeps = id !== selection.element || selection.key !== undefined || mode === "modify";
    if (id || selection.element) change({ ...NO_SELECTION, element: keeps ? id : "" }, "push");
  };
  const shared = { page, model, selection };
  const close = () => setMode("");
  const panel =
    mode === "step" ? (
      <StepPanel {...shared} onClose={close} />
    ) : (
      mode === "modify" &&
      model && <ModifyPanel {...shared} model={model} draft={draft} onClose={close} />
    );
  const head = (
    <>
      <Head page={page}>
        <Button class="mode" aria-pressed={isReplayed} onClick={toggleReplay}>
          Replay
        </Button>
        {page.instance.endDate === null &&
          modes.map(({ id, title }) => (
            <Button
              key={id}
              class="mode"
              aria-pressed={id === mode}
              onClick={() => setMode(id === mode ? "" : id)}
            >
              {title}
            </Button>
          ))}
      </Head>
      <Failed error={error} />
    </>
  );
  if (isReplayed) {
    return (
      <>
        {head}
        <Replay page={page} model={model} />
      </>
    );
  }
  return (
    <>
      {head}
      <Incidents
        page={page}
        model={model}
        incidents={incidents}
        onRepair={canRepair ? repair : undefined}
        onMore={onMore}
      />
      {mode !== "step" && <Waits page={page} model={model} />}
      <ConnectorNotices
        definition={page.instance.processDefinitionKey}
        process={process}
        elements={waitingElements(page)}
      />
      <Failed error={modelError} />
      {(model || (panel && !isModelLoading)) && (
        <div class="sheet">
          {model ? (
            <Diagram
              xml={model.xml}
              process={process}
              label="Diagram; the history below has the same content as text"
              resizable="instance"
              badges={planned.badges}
              markers={planned.markers}
              taken={taken}
              selected={draft.pending?.to || selection.element}
              onSelect={onSelect}
            >
              {panel}
            </Diagram>
          ) : (
            panel
          )}
        </div>
      )}
      <InstanceWarnings page={page} />
      <div class="columns">
        <History {...shared} />
        <Details {...shared} onMore={onMore} />
      </div>
      {repaired && canRepair && (
        <RepairDrawer
          key={repaired.incidentKey}
          page={page}
          incident={repaired}
          model={model}
          onClose={() => change({ repair: "" })}
        />
      )}
    </>
  );
}
