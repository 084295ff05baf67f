/** A plan for one or many instances: who can, try with one, run, and what came of it. */

import { useMutation, useQuery, useQueryClient } from "@tanstack/preact-query";
import { useMemo, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { getIfExists } from "../api/client.ts";
import type { ProcessInstance } from "../api/types.ts";
import { count, many, words } from "../format.ts";
import { Affected } from "../parts/affected.tsx";
import { Dialog } from "../parts/dialog.tsx";
import { Icon } from "../parts/icon.tsx";
import { lazy } from "../parts/lazy.tsx";
import { Button, Failed, InstanceLink, Loading, LoadingOrFailed } from "../parts/small.tsx";
import { State } from "../parts/state.tsx";
import { valuesIn } from "../repair/current-values.ts";
import { Fixes } from "../repair/fixes.tsx";
import { useFixes } from "../repair/use-fixes.ts";
import { type Action, beginForMany, type Details, doWithOne } from "./actions.ts";
import { MoveFields } from "./move.tsx";
import { blockers, CHECKED_MAX, type Preview, preview } from "./preview.ts";
import { Progress } from "./progress.tsx";
import { OneVersion } from "./source-version.tsx";

const Effects = lazy(async () => (await import("./effects.tsx")).Effects);
const MigrationOutcome = lazy(
  async () => (await import("./migration-outcome.tsx")).MigrationOutcome,
);
const MigrationFields = lazy(async () => (await import("./migration.tsx")).MigrationFields);

interface Props {
  action: Action;
  keys: readonly string[];
  /** Limits a retry to the incidents with this `causeHashCode`. */
  cause?: string;
  /** The key of the definition that a migration proposes; by default the newest. */
  target?: string;
  onClose: () => void;
}

export function PlanDialog({ action, keys, cause, target, onClose }: Props) {
  const access = useAccess();
  const client = useQueryClient();
  const found = useQuery({
    queryKey: ["preview", action.id, keys],
    queryFn: () => preview(action, keys, access),
    staleTime: 0,
    gcTime: 0,
    refetchOnWindowFocus: false,
  });
  const close = () => {
    client.invalidateQueries({ queryKey: ["changing"] });
    onClose();
  };
  return (
    <Dialog title={`${action.title} ${many(keys.length, "instance")}`} onClose={close}>
      <div class="stack">
        <Failed error={found.error} />
        {found.isPending && <Loading />}
        {found.data && (
          <OneVersion found={found.data} isNeeded={needsDetails(action)} onSwitch={found.refetch}>
            {(it) => (
              <Plan action={action} found={it} cause={cause} target={target} onClose={close} />
            )}
          </OneVersion>
        )}
      </div>
    </Dialog>
  );
}

interface PlanProps {
  action: Action;
  found: Preview;
  cause: string | undefined;
  target: string | undefined;
  onClose: () => void;
}

function Plan({ action, found: { able, refused }, cause, target, onClose }: PlanProps) {
  const access = useAccess();
  const [details, setDetails] = useState<Details | undefined>(
    needsDetails(action) ? undefined : {},
  );
  const [perSecond, setPerSecond] = useState("");
  const [tried, setTried] = useState<ReadonlySet<string>>(new Set());
  const rest = useMemo(() => able.filter((it) => !tried.has(it.processInstanceKey)), [able, tried]);
  const [first] = rest;
  const check = useMutation({ mutationFn: (with_: Details) => blockers(action, rest, with_) });
  const fixes = useFixes(useMemo(() => valuesIn(rest.map((it) => it.processInstanceKey)), [rest]));
  const planned: Details = { ...details, cause, variables: fixes.variables };
  const one = useMutation({
    mutationFn: async (it: ProcessInstance) => {
      const operation = await doWithOne(action.id, it.processInstanceKey, planned);
      setTried(new Set([...tried, it.processInstanceKey]));
      return { instance: it, operation, migratedTo: details?.target };
    },
  });
  const run = useMutation({
    mutationFn: () => {
      const chosen = rest.map((it) => it.processInstanceKey);
      return beginForMany(action.id, chosen, planned, Number(perSecond) || 0);
    },
  });
  const effects = details?.effects && <Effects effects={details.effects} instances={able} />;
  const affected = <Affected items={rest} noun="instance" />;
  if (run.data && details?.target) {
    return (
      <>
        {affected}
        <MigrationOutcome instances={rest} target={details.target} operation={run.data} />
        {effects}
      </>
    );
  }
  if (run.data) {
    return (
      <>
        {affected}
        <Progress operation={run.data} />
      </>
    );
  }
  const isBusy = one.isPending || run.isPending || check.isPending;
  const isReady = details !== undefined && first !== undefined && fixes.isValid && !isBusy;
  const isAlone = able.length === 1;
  const isOver = rest.length === 0;
  const { danger } = action;
  const confirm = danger
    ? `${action.title} ${isAlone ? "instance" : many(rest.length, "instance")}`
    : `${action.title}${isAlone ? "" : ` ${count(rest.length)}`}`;
  return (
    <>
      {(refused.size > 0 || (!isAlone && !isOver)) && (
        <Refused able={able.length} refused={refused} done={action.done} />
      )}
      {isAlone && first && (
        <p>
          Instance <b>{first.businessId ?? first.processInstanceKey}</b> of{" "}
          {first.processDefinitionName ?? first.processDefinitionId}
          {access.tenantOf(first) && ` in tenant ${first.tenantId}`}
        </p>
      )}
      {!isAlone && !isOver && affected}
      {danger && !isOver && (
        <p class="failed">
          <Icon name="incident" /> {danger.consequence}
        </p>
      )}
      {!isOver && action.id === "migrate" && (
        <MigrationFields instances={able} proposed={target} onChange={setDetails} />
      )}
      {!isOver && action.id === "move" && <MoveFields instances={able} onChange={setDetails} />}
      {!isOver && action.id === "repair" && cause && (
        <p class="quiet">Only the incidents with this error are retried.</p>
      )}
      {!isOver && action.id === "repair" && (
        <details open={fixes.rows.length > 0}>
          <summary>Set variables first</summary>
          <Fixes draft={fixes} />
        </details>
      )}
      <Blockers
        found={check.variables === details ? check.data : undefined}
        checked={Math.min(rest.length, CHECKED_MAX)}
      />
      <Failed error={check.error ?? one.error ?? run.error} />
      {one.data?.operation && <Progress operation={one.data.operation} />}
      {one.data?.migratedTo && (
        <MigrationOutcome instances={[one.data.instance]} target={one.data.migratedTo} />
      )}
      {isOver && effects}
      {one.data && !one.data.operation && !one.data.migratedTo && (
        <Tried instance={one.data.instance} action={action} />
      )}
      <footer class="row">
        {needsDetails(action) && !isOver && (
          <Button disabled={!isReady} onClick={() => details && check.mutate(details)}>
            Check
          </Button>
        )}
        {!isAlone && !isOver && (
          <label class="row quiet">
            at most{" "}
            <input
              type="number"
              min="1"
              aria-label="Instances per second"
              placeholder="any"
              style="width: 80px"
              value={perSecond}
              onInput={(event) => setPerSecond(event.currentTarget.value)}
            />{" "}
            per second
          </label>
        )}
        <span class="end row">
          <Button onClick={onClose}>{danger && !isOver ? danger.keep : "Close"}</Button>
          {!isAlone && !isOver && (
            <Button
              class={danger ? "danger" : ""}
              disabled={!isReady}
              onClick={() => first && one.mutate(first)}
            >
              {danger ? `${action.title} only one` : "Try with one"}
            </Button>
          )}
          {!isOver && (
            <Button
              class={danger ? "main danger" : "main"}
              disabled={!isReady}
              onClick={() => (isAlone && first ? one.mutate(first) : run.mutate())}
            >
              {confirm}
            </Button>
          )}
        </span>
      </footer>
    </>
  );
}

const KEYS_SHOWN = 200;

const needsDetails = ({ id }: Action): boolean => id === "migrate" || id === "move";

function Refused({
  able,
  refused,
  done,
}: {
  able: number;
  refused: Preview["refused"];
  done: string;
}) {
  const no = [...refused.values()].reduce((sum, them) => sum + them.length, 0);
  return (
    <div class="stack">
      <p>
        <b>
          {count(able)} can be {done}
        </b>
        {no > 0 && `, ${count(no)} cannot:`}
      </p>
      {[...refused].map(([reason, them]) => (
        <details key={reason}>
          <summary>
            {count(them.length)} {reason}
          </summary>
          <p class="key padded">
            {them
              .slice(0, KEYS_SHOWN)
              .map((it) => it.processInstanceKey)
              .join(", ")}
            {them.length > KEYS_SHOWN && ` and ${count(them.length - KEYS_SHOWN)} more`}
          </p>
        </details>
      ))}
    </div>
  );
}

function Blockers({ found, checked }: { found: Map<string, number> | undefined; checked: number }) {
  if (!found) return null;
  if (found.size === 0) {
    return (
      <p class="told" role="status">
        <Icon name="done" /> The server would do it
        {checked > 1 ? ` with all ${checked} that were asked about` : ""}.
      </p>
    );
  }
  return (
    <div class="failed" role="alert">
      <Icon name="incident" />
      <ul class="plain">
        {[...found].map(([reason, number]) => (
          <li key={reason}>
            {checked > 1 && `${number} of ${checked}: `}
            {reason}
          </li>
        ))}
      </ul>
    </div>
  );
}

const TRIED_POLL_MS = 1_000;

/** The instance's state after the action, read back from the server. */
function Tried({ instance, action }: { instance: ProcessInstance; action: Action }) {
  const key = instance.processInstanceKey;
  const after = useQuery({
    queryKey: ["tried", action.id, key],
    queryFn: ({ signal }) => getIfExists<ProcessInstance>(`/v2/process-instances/${key}`, signal),
    refetchInterval: ({ state }) => state.data !== null && TRIED_POLL_MS,
    gcTime: 0,
  });
  const now = after.data;
  const name = instance.businessId ?? key;
  if (now === undefined) return <LoadingOrFailed error={after.error} />;
  if (now === null)
    return (
      <p class="told" role="status">
        <Icon name="done" /> {name} is deleted.
      </p>
    );
  const isPending = action.id === "delete" || (action.id === "cancel" && now.endDate === null);
  const isGood = !isPending && !now.hasIncident;
  return (
    <p class={isGood ? "told" : "told warned"} role="status">
      <span>
        {isPending ? `Not ${action.done} yet` : words(action.done)}: <InstanceLink of={instance} />,
        version {now.processDefinitionVersion}. State:{" "}
        <State state={now.state} hasIncident={now.hasIncident} />
      </span>
    </p>
  );
}
