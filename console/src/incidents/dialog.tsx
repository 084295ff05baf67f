/** Confirms a retry of incidents, runs it, and follows its outcome. */
import { useMutation, useQuery, useQueryClient } from "@tanstack/preact-query";
import { useEffect, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import type { Incident } from "../api/types.ts";
import { useIsDegraded } from "../cluster/health.tsx";
import { count, many } from "../format.ts";
import { ACTIONS, isOffered } from "../operations/actions.ts";
import { PlanDialog } from "../operations/plan.tsx";
import { Affected } from "../parts/affected.tsx";
import { ConfirmFooter, Dialog } from "../parts/dialog.tsx";
import { Icon } from "../parts/icon.tsx";
import { More } from "../parts/more.tsx";
import { Button, Failed, Loading } from "../parts/small.tsx";
import { canRetry, IncidentLink } from "./columns.tsx";
import { type Kind, type Outcome, outcomesOf } from "./outcome.ts";
import { type Attempts, hasInstance, readState, retryAll } from "./retry.ts";

/** A worker may fail a job again at any time after the retry. */
const POLL_MS = 2_000;
/** Outcomes of one kind that are listed at a time. */
const STEP = 5;

interface Props {
  selected: readonly Incident[];
  onClose: (wasStarted: boolean) => void;
}

/** A single incident is retried without confirmation. */
export function RetryDialog({ selected, onClose }: Props) {
  const access = useAccess();
  const client = useQueryClient();
  const [incidents] = useState(() => selected.filter((it) => canRetry(access, it)));
  const [stop] = useState(() => new AbortController());
  const [done, setDone] = useState(0);
  const [isBatch, setIsBatch] = useState(false);
  const run = useMutation({
    mutationFn: () => retryAll(incidents, stop.signal, setDone),
    onSettled: () => void client.invalidateQueries({ queryKey: ["changing"] }),
  });
  const isImmediate = selected.length === 1 && incidents.length === 1;
  useEffect(() => {
    if (isImmediate) run.mutate();
    return () => stop.abort();
  }, []);
  const instances = [...new Set(incidents.filter(hasInstance).map((it) => it.processInstanceKey))];
  const close = () => onClose(isBatch || !run.isIdle);
  if (isBatch) return <PlanDialog action={ACTIONS.repair} keys={instances} onClose={close} />;
  const isRunning = run.isPending || (isImmediate && run.isIdle);
  const excluded = selected.length - incidents.length;
  return (
    <Dialog
      title={`Retry ${many(incidents.length, "incident")}`}
      // The first attempt to close only stops, so that the outcome so far is shown.
      onClose={() => (isRunning && !stop.signal.aborted ? stop.abort() : close())}
    >
      <div class="stack">
        {excluded > 0 && (
          <p class="warned">
            {many(excluded, "selected incident is", "selected incidents are")} left out: already
            resolved, or you lack UPDATE_PROCESS_INSTANCE on the process.
          </p>
        )}
        <Affected items={incidents} noun="incident" />
        <Failed error={run.error} />
        {run.data ? (
          <Outcomes incidents={incidents} attempts={run.data} onClose={close} />
        ) : isRunning ? (
          <div class="row" role="status">
            <progress aria-label="Progress" max={incidents.length} value={done} />
            {count(done)} of {count(incidents.length)}
            <Button onClick={() => stop.abort()}>Stop</Button>
          </div>
        ) : (
          <>
            <p>
              Each failed step runs again, and a job without retries gets one. Keep this page open
              until the retry ends.
            </p>
            {instances.length > 0 && isOffered(access, ACTIONS.repair, undefined, 2) && (
              <div class="row quiet">
                To set variables first or to run on the server, retry all incidents of{" "}
                {many(instances.length, "instance")}:
                <Button onClick={() => setIsBatch(true)}>Use a batch operation</Button>
              </div>
            )}
            <ConfirmFooter
              onCancel={close}
              disabled={incidents.length === 0}
              onConfirm={() => run.mutate()}
            >
              Retry {count(incidents.length)}
            </ConfirmFooter>
          </>
        )}
      </div>
    </Dialog>
  );
}

/** In the order of display: problems first. */
const HEADINGS: Record<Kind, (number: number) => string> = {
  failedAgain: (it) => `${count(it)} failed again`,
  stillActive: (it) => `${count(it)} still active`,
  raised: (it) => `${many(it, "new incident")} at other elements`,
  skipped: (it) => `${count(it)} not retried, because the retry was stopped`,
  suspended: (it) => `${count(it)} retried, waiting for the instance to be resumed`,
  pending: (it) => `${count(it)} retried, waiting for a job worker`,
  gone: (it) => `${count(it)} no longer active`,
  resolved: (it) => `${count(it)} resolved`,
};

interface OutcomesProps {
  incidents: readonly Incident[];
  attempts: Attempts;
  onClose: () => void;
}

function Outcomes({ incidents, attempts, onClose }: OutcomesProps) {
  const isDegraded = useIsDegraded();
  const { data, error } = useQuery({
    // Only one retry is shown at a time, and `gcTime` drops its state with the dialog.
    queryKey: ["retry-state"],
    queryFn: ({ signal }) => readState(incidents, signal),
    refetchInterval: POLL_MS,
    gcTime: 0,
  });
  const byKind = data && Map.groupBy(outcomesOf(incidents, attempts, data), (it) => it.kind);
  return (
    <>
      <Failed error={error} />
      {!data && !error && <Loading />}
      <div class="stack" role="status">
        {isDegraded && <p class="warned">This outcome may be incomplete or out of date.</p>}
        {(Object.keys(HEADINGS) as Kind[]).map((kind) => {
          const outcomes = byKind?.get(kind);
          return outcomes && <Group key={kind} kind={kind} outcomes={outcomes} />;
        })}
      </div>
      <footer class="row">
        <Button class="end" onClick={onClose}>
          Done
        </Button>
      </footer>
    </>
  );
}

function Group({ kind, outcomes }: { kind: Kind; outcomes: readonly Outcome[] }) {
  const [shown, setShown] = useState(STEP);
  const isGood = kind === "resolved" || kind === "gone";
  return (
    <div class={isGood ? "told" : "told warned"}>
      <Icon
        name={isGood ? "done" : kind === "pending" || kind === "suspended" ? "waiting" : "incident"}
      />
      <div class="stack">
        <b>{HEADINGS[kind](outcomes.length)}</b>
        <ul class="plain">
          {outcomes.slice(0, shown).map(({ incident, reason }) => (
            <li key={incident.incidentKey}>
              <IncidentLink incident={incident}>
                {hasInstance(incident) ? incident.processInstanceKey : incident.elementId}
              </IncidentLink>{" "}
              {reason}
            </li>
          ))}
        </ul>
        <More
          shown={shown}
          page={{ totalItems: outcomes.length }}
          onMore={() => setShown(shown * 10)}
        />
      </div>
    </div>
  );
}
