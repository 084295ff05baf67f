/** Migrates the instances that have passed an element to the latest version, and runs them again from there. */
import { useMutation, useQuery, useQueryClient } from "@tanstack/preact-query";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { useModel } from "../api/ask.ts";
import { count, many } from "../format.ts";
import { labelsOf, nameOf } from "../model/elements.ts";
import { Dialog, DialogFooter } from "../parts/dialog.tsx";
import { SelectField } from "../parts/form.tsx";
import { Button, Failed, Loading, Nothing } from "../parts/small.tsx";
import { latestProcess } from "../processes/latest.ts";
import {
  type Candidates,
  type Correction,
  findCandidates,
  INSTANCES_MAX,
  type Target,
} from "./candidates.ts";
import { Outcome } from "./outcome.tsx";
import { InstanceList, Preview, Reasons } from "./preview.tsx";
import { defaultStart, startObstacle } from "./reach.ts";
import { correctAll, type Results } from "./run.ts";
import type { Subject } from "./subject.ts";

/** What the dialog shows is what it does, so nothing is read again behind the user's back. */
const READ_ONCE = { staleTime: "static", gcTime: 0 } as const;

export interface Props {
  subject: Subject;
  /** Limits it to these instances. */
  keys?: readonly string[] | undefined;
  onClose: () => void;
}

export function CorrectionDialog({ subject, keys, onClose }: Props) {
  const client = useQueryClient();
  const { process, tenant } = subject;
  const latest = useQuery({
    queryKey: ["correction-target", process, tenant],
    queryFn: async () => (await latestProcess(process, tenant)) ?? null,
    ...READ_ONCE,
  });
  const definition = latest.data;
  const { data: model, error } = useModel(definition?.processDefinitionKey, process);
  const [chosen, setChosen] = useState<string>();
  const [hasBegun, setHasBegun] = useState(false);
  const start = chosen ?? (model ? defaultStart(model, subject.element) : "");
  const element = model?.elements.get(start);
  const obstacle = useMemo(
    () => model && element && startObstacle(model, element),
    [model, element],
  );
  const enclosed = useMemo(() => {
    const own = model?.elements.get(subject.element);
    return model && own && startObstacle(model, own);
  }, [model, subject.element]);
  const labels = useMemo(() => (model ? [...labelsOf(model, process)] : []), [model, process]);
  const target =
    definition && model && element && !obstacle ? { definition, model, start } : undefined;
  const found = useQuery({
    queryKey: ["correction", subject, start, keys],
    queryFn: () => target && findCandidates(subject, target, keys),
    enabled: target !== undefined,
    ...READ_ONCE,
  });
  const close = () => {
    client.invalidateQueries({ queryKey: ["changing"] });
    onClose();
  };
  return (
    <Dialog title={`Correct the instances that passed "${subject.name}"`} onClose={close}>
      <div class="stack">
        <Failed error={latest.error ?? error ?? found.error} />
        {definition === null && <Nothing>No version of {process} is deployed.</Nothing>}
        {definition && model && (
          <SelectField
            label={`Run again in version ${definition.version}, from`}
            value={element ? start : ""}
            options={labels}
            disabled={hasBegun}
            onChange={setChosen}
          >
            {!element && <option value="">choose…</option>}
          </SelectField>
        )}
        {enclosed && start !== subject.element && (
          <p class="quiet">
            "{subject.name}" cannot run again alone. {enclosed}
          </p>
        )}
        {obstacle && <p class="told warned">{obstacle}</p>}
        {(latest.isLoading || found.isLoading || (definition && !model && !error)) && <Loading />}
        {target && found.data && (
          <Plan
            key={start}
            found={found.data}
            target={target}
            onBegin={() => setHasBegun(true)}
            onClose={close}
          />
        )}
      </div>
    </Dialog>
  );
}

interface PlanProps {
  found: Candidates;
  target: Target;
  onBegin: () => void;
  onClose: () => void;
}

function Plan({
  found: { corrections, refused, hasMore, ended },
  target,
  onBegin,
  onClose,
}: PlanProps) {
  const [excluded, setExcluded] = useState<ReadonlySet<string>>(new Set());
  const [results, setResults] = useState<Results>(new Map());
  const [progress, setProgress] = useState(0);
  const stop = useRef(new AbortController());
  useEffect(() => () => stop.current.abort(), []);
  const run = useMutation({
    mutationFn: async (chosen: readonly Correction[]) => {
      onBegin();
      setProgress(0);
      stop.current = new AbortController();
      const more = await correctAll(chosen, target, stop.current.signal, setProgress);
      setResults((before) => new Map([...before, ...more]));
    },
  });
  const open = useMemo(
    () => corrections.filter((it) => !results.has(it.instance.processInstanceKey)),
    [corrections, results],
  );
  const chosen = useMemo(
    () => open.filter((it) => !excluded.has(it.instance.processInstanceKey)),
    [open, excluded],
  );
  if (run.isPending) {
    return (
      <div class="row" role="status">
        <progress aria-label="Progress" max={run.variables.length} value={progress} />
        {count(progress)} of {count(run.variables.length)}. Keep this dialog open.
        <Button onClick={() => stop.current.abort()}>Stop</Button>
      </div>
    );
  }
  const verb = chosen.some((it) => it.mapping) ? "Migrate and run" : "Run";
  return (
    <>
      {results.size > 0 && (
        <Outcome
          corrections={corrections}
          results={results}
          start={nameOf(target.model, target.start)}
        />
      )}
      {corrections.length === 0 && <p>No active instance can run again from there.</p>}
      {open.length > 0 && (
        <>
          <h3>{many(open.length, "instance")} can run again</h3>
          <InstanceList corrections={open} excluded={excluded} onChange={setExcluded} />
          <Preview corrections={chosen} />
        </>
      )}
      {(refused.size > 0 || ended.totalItems > 0) && <h3>Not corrected</h3>}
      <Reasons of={refused} />
      {ended.totalItems > 0 && (
        <p class="warned">
          {ended.hasMoreTotalItems && "More than "}
          {many(ended.totalItems, "instance has", "instances have")} ended, and cannot run again.
        </p>
      )}
      {hasMore && (
        <p class="told warned">
          Only the first {count(INSTANCES_MAX)} active instances were examined. Afterwards, select
          the others in the list of instances, and choose Migrate.
        </p>
      )}
      <DialogFooter cancel="Close" onCancel={onClose}>
        {chosen.length > 1 && (
          <Button onClick={() => run.mutate(chosen.slice(0, 1))}>Try with one</Button>
        )}
        {chosen.length > 0 && (
          <Button class="main" onClick={() => run.mutate(chosen)}>
            {verb} {count(chosen.length)} again
          </Button>
        )}
      </DialogFooter>
    </>
  );
}
