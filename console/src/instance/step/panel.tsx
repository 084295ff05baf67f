/** Step mode: lists the wait states of the selection, and ends them by hand. */

import { useMutation, useQuery } from "@tanstack/preact-query";
import type { FunctionComponent } from "preact";
import { useState } from "preact/hooks";
import { useAccess } from "../../access/context.ts";
import { address, change, changed } from "../../address.ts";
import { post } from "../../api/client.ts";
import { usePaged } from "../../api/paging.ts";
import type { InstancePage, WaitState } from "../../api/types.ts";
import { moment } from "../../format.ts";
import { elementsIn, nameOf } from "../../model/elements.ts";
import type { Model } from "../../model/model.ts";
import { MorePages, useFirstRows } from "../../parts/more.tsx";
import { Button, Failed, Loading } from "../../parts/small.tsx";
import { incidentKeys, stateAfter } from "../../repair/outcome.ts";
import { OutcomeLine } from "../../repair/outcome-line.tsx";
import { isBlocked } from "../jobs.ts";
import { activeWithin, pathText, usePaths } from "../scopes.ts";
import { NO_SELECTION, type Selection, type SelectionProps } from "../selection.ts";
import { awaited } from "../waits.tsx";
import type { CommandProps } from "./command-dialog.tsx";
import { dueOf, type ReadEffect, readTimers, WAIT_STATES } from "./commands.ts";
import { ClockDialog, MessageDialog } from "./event-dialogs.tsx";
import { CompleteDialog, FailDialog, ThrowDialog } from "./job-dialogs.tsx";

/** Rows per page; the panel shares the screen with the diagram. */
const PAGE = 5;

interface Props extends SelectionProps {
  onClose: () => void;
}

type CommandDialog = FunctionComponent<CommandProps>;

/** A command whose dialog is open. It keeps its wait state, whatever happens to the list. */
interface Opened {
  Dialog: CommandDialog;
  wait: WaitState;
  place: string;
  /** The incidents from before the command. */
  known: ReadonlySet<string>;
}

export function StepPanel({ page, model, selection, onClose }: Props) {
  const { processInstanceKey: instance, endDate, state } = page.instance;
  const [opened, setOpened] = useState<Opened>();
  const [done, setDone] = useState<Opened & { effect: ReadEffect; id: number }>();
  const scope = useWaitFilter(model, selection);
  const list = usePaged<WaitState>(
    ["changing", "wait-states"],
    WAIT_STATES,
    { filter: { processInstanceKey: instance, ...scope.filter } },
    { size: PAGE, enabled: scope.filter !== undefined },
  );
  // The rows of the previous selection must not be offered as those of this one.
  const waits = scope.filter && !list.isPlaceholderData ? list.data?.items : undefined;
  const paths = usePaths(instance, [...new Set(waits?.map((it) => it.elementInstanceKey))], model);
  const placeOf = (wait: WaitState) => {
    const path = paths.data?.[wait.elementInstanceKey] ?? [];
    // The wait state of a boundary event or an event sub-process belongs to the activity around it.
    const isOwn = path.at(-1)?.element.elementId === wait.elementId;
    return [pathText(path, model), !isOwn && nameOf(model, wait.elementId)]
      .filter(Boolean)
      .join(" › ");
  };
  const open = (Dialog: CommandDialog, wait: WaitState, place = placeOf(wait)) =>
    setOpened({ Dialog, wait, place, known: incidentKeys(page) });
  const isRunning = endDate === null && state !== "SUSPENDED";
  const isSelected = selection.element !== undefined;
  return (
    <section class="workbench stack" aria-label="Step through">
      {done && <Result key={done.id} page={page} model={model} {...done} />}
      {state === "SUSPENDED" && <p class="warned">The instance is suspended. Resume it first.</p>}
      {waits && waits.length > 0 && (
        <ul class="plain wait-states">
          {waits.map((wait) => (
            <li key={JSON.stringify(wait)} class="row">
              <span>
                <b>{placeOf(wait)}</b> waits for{" "}
                {isBlocked(wait, page)
                  ? "its incident to be resolved"
                  : awaited(wait, nameOf(model, wait.elementId), page)}
              </span>
              <span class="end row">
                {isRunning &&
                  commandsOf(wait, page).map(([title, Dialog]) => (
                    <Button key={title} onClick={() => open(Dialog, wait)}>
                      {title}
                    </Button>
                  ))}
              </span>
            </li>
          ))}
        </ul>
      )}
      {waits && <MorePages list={list} what="wait states" />}
      {!waits && !list.error && !scope.error && <Loading />}
      <Failed error={list.error ?? scope.error ?? paths.error} />
      {waits?.length === 0 && endDate === null && (
        <p class="quiet">No wait states {isSelected ? "in the selection" : "in this instance"}.</p>
      )}
      {!isSelected && <CalledInstances page={page} />}
      <footer class="row">
        {isSelected ? (
          <a href={changed(NO_SELECTION)}>Show all wait states</a>
        ) : (
          <span class="quiet">
            {endDate === null
              ? "Select an element or iteration to narrow the list."
              : "The instance has ended."}
          </span>
        )}
        <span class="end" />
        <Clock
          page={page}
          isRunning={isRunning}
          onAdvance={(timer) => open(ClockDialog, timer, nameOf(model, timer.elementId))}
        />
        <Button onClick={onClose}>Close</Button>
      </footer>
      {opened && (
        <opened.Dialog
          page={page}
          model={model}
          wait={opened.wait}
          place={opened.place}
          onClose={() => setOpened(undefined)}
          onDone={(effect) => {
            setDone({ ...opened, effect, id: performance.now() });
            setOpened(undefined);
            change(NO_SELECTION);
          }}
        />
      )}
    </section>
  );
}

function commandsOf(wait: WaitState, page: InstancePage): [string, CommandDialog][] {
  const { waitStateType, jobKind } = wait.details;
  if (waitStateType === "MESSAGE") return [["Publish message", MessageDialog]];
  if (waitStateType !== "JOB" || isBlocked(wait, page)) return [];
  const commands: [string, CommandDialog][] = [
    ["Complete job", CompleteDialog],
    ["Fail job", FailDialog],
  ];
  return jobKind?.endsWith("_LISTENER") ? commands : [...commands, ["Throw error", ThrowDialog]];
}

/** The wait state filter for what is at or inside the selection; undefined while it loads. */
function useWaitFilter(model: Model | undefined, { element, key, path }: Selection) {
  const selected = key ? path?.at(-1)?.element : undefined;
  const within = useQuery({
    queryKey: ["changing", "active-within", selected?.elementInstanceKey],
    queryFn: ({ signal }) => (selected ? activeWithin(selected, signal) : []),
    enabled: selected !== undefined,
  });
  if (key) {
    const keys = path?.length === 0 ? [key] : within.data;
    return { filter: keys && { elementInstanceKey: { $in: keys } }, error: within.error };
  }
  if (!element) return { filter: {} };
  const attached = [...(model?.elements.values() ?? [])].filter((it) => it.attachedTo === element);
  const inside = model ? elementsIn(model, element) : [];
  return {
    filter: { elementId: { $in: [element, ...[...attached, ...inside].map((it) => it.id)] } },
  };
}

function Result(
  props: Pick<Props, "page" | "model"> & { effect: ReadEffect; known: Opened["known"]; id: number },
) {
  const { data, error } = useQuery({
    queryKey: ["changing", "step-effect", props.id],
    queryFn: props.effect,
    gcTime: 0,
  });
  if (error)
    return <Failed error={error}>The command was accepted; its outcome is unknown.</Failed>;
  if (!data) return <Loading />;
  const outcome = stateAfter(data.text, props.known, props.page, props.model);
  return <OutcomeLine outcome={{ ...outcome, isGood: outcome.isGood && data.isGood }} />;
}

/** A call activity has no wait state of its own; its instance has. */
function CalledInstances({ page }: { page: InstancePage }) {
  const running = page.called.items.filter((it) => it.endDate === null);
  const [shown, more] = useFirstRows(running, PAGE, "called instances");
  return (
    <>
      {shown.map((it) => (
        <p key={it.processInstanceKey}>
          Continue in the called instance{" "}
          <a href={address(["instances", it.processInstanceKey], { mode: "step" })}>
            {it.processDefinitionName ?? it.processDefinitionId} {it.processInstanceKey}
          </a>
        </p>
      ))}
      {more}
    </>
  );
}

function Clock({
  page,
  isRunning,
  onAdvance,
}: {
  page: InstancePage;
  isRunning: boolean;
  onAdvance: (timer: WaitState) => void;
}) {
  const { processInstanceKey } = page.instance;
  const access = useAccess();
  const canChange = access.session.virtualTime && access.can("SYSTEM:UPDATE");
  const next = useQuery({
    queryKey: ["changing", "next-timer", processInstanceKey],
    queryFn: async () => (await readTimers({ processInstanceKey }))[0] ?? null,
    enabled: canChange,
  });
  const reset = useMutation({
    mutationFn: () => post("/v2/clock/reset"),
  });
  if (!canChange) return null;
  const timer = isRunning && next.data;
  return (
    <>
      <Failed error={next.error ?? reset.error} />
      {reset.isSuccess && <span role="status">The clock was reset.</span>}
      <Button title="Returns the whole server to real time" onClick={() => reset.mutate()}>
        Reset server clock
      </Button>
      {timer && (
        <Button
          title={`Due at ${moment(dueOf(timer))}`}
          onClick={() => {
            reset.reset();
            onAdvance(timer);
          }}
        >
          Advance to next timer
        </Button>
      )}
    </>
  );
}
