/** Compares the instances that have passed an element with its latest version, and corrects those that differ. */
import { useQuery, useQueryClient } from "@tanstack/preact-query";
import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { useModel } from "../api/ask.ts";
import { count, many } from "../format.ts";
import { labelsOf } from "../model/elements.ts";
import { Dialog, DialogFooter } from "../parts/dialog.tsx";
import { SelectField } from "../parts/form.tsx";
import { Button, Failed, Loading, Nothing } from "../parts/small.tsx";
import { toggled } from "../parts/table.tsx";
import { latestProcess } from "../processes/latest.ts";
import { type Candidates, findCandidates, INSTANCES_MAX } from "./candidates.ts";
import { type Correction, keyOf } from "./examine.ts";
import { type Fix, loadFix } from "./fix.ts";
import { OperationLinks, Outcome } from "./outcome.tsx";
import type { Policy } from "./plan.ts";
import { InstanceList, PolicyChoice, Preview, Reasons } from "./preview.tsx";
import type { Subject } from "./subject.ts";
import { useRun } from "./use-run.ts";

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
  const [element, setElement] = useState(subject.element);
  const [hasBegun, setHasBegun] = useState(false);
  const [progress, setProgress] = useState<[done: number, total: number]>();
  const labels = useMemo(() => (model ? [...labelsOf(model, process)] : []), [model, process]);
  const exists = model?.elements.has(element) === true;
  const found = useQuery({
    queryKey: ["correction", subject, element, keys],
    queryFn: async ({ signal }) => {
      if (!definition) return null;
      const fix = await loadFix(subject, definition, element);
      const onProgress = (done: number, total: number) => setProgress([done, total]);
      return { fix, candidates: await findCandidates(fix, { keys, signal, onProgress }) };
    },
    enabled: exists,
    structuralSharing: false,
    ...READ_ONCE,
  });
  const close = () => {
    client.invalidateQueries({ queryKey: ["changing"] });
    onClose();
  };
  const isLoading = latest.isLoading || found.isLoading || (definition && !model && !error);
  return (
    <Dialog title={`Correct the instances that passed "${subject.name}"`} onClose={close}>
      <div class="stack correction">
        <Failed error={latest.error ?? error ?? found.error} />
        {definition === null && <Nothing>No version of {process} is deployed.</Nothing>}
        {definition && model && (
          <SelectField
            label={`Fixed element in version ${definition.version} of ${process}${tenant ? `, tenant ${tenant}` : ""}`}
            value={exists ? element : ""}
            options={labels}
            disabled={hasBegun}
            onChange={setElement}
          >
            {!exists && <option value="">choose…</option>}
          </SelectField>
        )}
        {isLoading &&
          (progress ? <Progress of={progress}>instances examined.</Progress> : <Loading />)}
        {found.data && (
          <Review key={element} {...found.data} onBegin={() => setHasBegun(true)} onClose={close} />
        )}
      </div>
    </Dialog>
  );
}

interface ProgressProps {
  of: [done: number, total: number];
  children: ComponentChildren;
}

const Progress = ({ of: [done, total], children }: ProgressProps) => (
  <div class="row" role="status">
    <progress aria-label="Progress" max={total} value={done} />
    {count(done)} of {count(total)} {children}
  </div>
);

interface ReviewProps {
  fix: Fix;
  candidates: Candidates;
  onBegin: () => void;
  onClose: () => void;
}

const withCaveats = (all: readonly Correction[]): string[] =>
  all.filter((it) => it.caveats.length > 0).map(keyOf);

function Review({ fix, candidates: first, onBegin, onClose }: ReviewProps) {
  const [policy, setPolicy] = useState<Policy>("exclude");
  const [excluded, setExcluded] = useState<ReadonlySet<string>>(
    () => new Set(withCaveats(first.corrections)),
  );
  const run = useRun(fix, first, (all) =>
    setExcluded((before) => new Set([...before, ...withCaveats(all)])),
  );
  const { candidates, results, correct } = run;
  const { corrections, unaffected } = candidates;
  if (correct.isPending) {
    const keys = correct.variables.map((it) => keyOf(it.correction));
    const sent = keys.filter((it) => results.has(it));
    const done = sent.filter((it) => results.get(it) !== undefined);
    return run.isSending ? (
      <Progress of={[sent.length, keys.length]}>
        sent. Keep this dialog open.
        <Button onClick={run.stop}>Stop</Button>
      </Progress>
    ) : (
      <Progress of={[done.length, sent.length]}>
        done. It continues if you close this page.
        <OperationLinks keys={run.operations} />
      </Progress>
    );
  }
  const open = corrections.filter((it) => !results.has(keyOf(it)));
  const planned = open.flatMap((correction) => {
    const plan = correction.plans[policy];
    return typeof plan === "string" ? [] : [{ correction, plan }];
  });
  const chosen = planned.filter((it) => !excluded.has(keyOf(it.correction)));
  const apply = (end?: number) => {
    onBegin();
    correct.mutate(chosen.slice(0, end));
  };
  const repeats = policy === "repeat" && chosen.some((it) => it.plan.rerun);
  return (
    <>
      <Failed error={correct.error} />
      {results.size > 0 && <Outcome run={run} />}
      <p>
        {fix.decision && `Compared with version ${fix.decision.version} of its decision. `}
        {unaffected > 0 &&
          `${many(unaffected, "instance is", "instances are")} not affected, and not migrated. `}
        {corrections.length === 0 && "No active instance needs a correction."}
      </p>
      <PolicyChoice corrections={open} value={policy} onChange={setPolicy} />
      {planned.length > 0 && (
        <>
          <h3>{many(planned.length, "instance")} can be corrected</h3>
          <InstanceList
            planned={planned}
            process={fix.target.id}
            excluded={excluded}
            onToggle={(key) => setExcluded(toggled(excluded, key))}
          />
          <Preview plans={chosen.map((it) => it.plan)} version={fix.definition.version} />
        </>
      )}
      <LeftOut candidates={{ ...candidates, corrections: open }} policy={policy} />
      <DialogFooter cancel="Close" onCancel={onClose}>
        {chosen.length > 1 && <Button onClick={() => apply(1)}>Try with one</Button>}
        {chosen.length > 0 && (
          <Button class="main" onClick={() => apply()}>
            Correct {count(chosen.length)}
            {repeats && " and repeat steps"}
          </Button>
        )}
      </DialogFooter>
    </>
  );
}

function LeftOut({ candidates, policy }: { candidates: Candidates; policy: Policy }) {
  const { corrections, ended, hidden, hasMore } = candidates;
  const reasons = [
    ...corrections.flatMap(({ instance, plans: { [policy]: reason } }) =>
      typeof reason === "string" ? [{ instance, reason }] : [],
    ),
    ...hidden.map((instance) => ({
      instance,
      reason: "has ended, and you cannot read its caller",
    })),
  ];
  return (
    <>
      {(reasons.length > 0 || ended.totalItems > 0) && <h3>Not corrected</h3>}
      <Reasons of={reasons} />
      {ended.totalItems > 0 && (
        <p class="warned">
          {ended.hasMoreTotalItems && "More than "}
          {many(ended.totalItems, "instance has", "instances have")} ended, and cannot be changed.
        </p>
      )}
      {hasMore && (
        <p class="told warned">
          Only {count(INSTANCES_MAX)} active instances, and the {count(INSTANCES_MAX)} called ones
          that ended last, were examined. To reach others, select them in the list of instances, and
          choose Migrate.
        </p>
      )}
    </>
  );
}
