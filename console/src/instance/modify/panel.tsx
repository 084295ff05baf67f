/** Modify mode: changes of one instance are planned on its diagram, checked, and applied together. */

import { useMutation, useQuery, useQueryClient } from "@tanstack/preact-query";
import { useEffect, useMemo, useState } from "preact/hooks";
import { post, Raw } from "../../api/client.ts";
import type { InstancePage } from "../../api/types.ts";
import { many } from "../../format.ts";
import { labelsOf } from "../../model/elements.ts";
import type { Model } from "../../model/model.ts";
import { Icon } from "../../parts/icon.tsx";
import { Button, Failed } from "../../parts/small.tsx";
import { incidentKeys, stateAfter } from "../../repair/outcome.ts";
import { OutcomeLine } from "../../repair/outcome-line.tsx";
import { JsonField, variablesFault } from "../json-field.tsx";
import type { Selection } from "../selection.ts";
import { tokensAndJoins } from "../tokens.ts";
import type { Draft } from "./draft.ts";
import { Picker } from "./picker.tsx";
import { cancelsInstance, effectOf, modification, type Step } from "./plan.ts";

interface Props {
  page: InstancePage;
  model: Model;
  selection: Selection;
  draft: Draft;
  onClose: () => void;
}

export function ModifyPanel({ page, model, selection, draft, onClose }: Props) {
  const { processInstanceKey: key, processDefinitionId: process, endDate } = page.instance;
  const { steps, setSteps } = draft;
  const client = useQueryClient();
  const labels = useMemo(() => labelsOf(model, process), [model, process]);
  const body = modification(steps);
  const send = (query: string) =>
    post(`/v2/process-instances/${key}/modification${query}`, new Raw(body));
  const check = useMutation({ mutationFn: () => send("?dryRun=true") });
  const apply = useMutation({
    mutationFn: async () => {
      const known = incidentKeys(page);
      await send("");
      await client.invalidateQueries({ queryKey: ["changing"] });
      setSteps([]);
      return known;
    },
  });
  useEffect(() => {
    check.reset();
    if (steps.length > 0) apply.reset();
  }, [body]);
  const cancels = useQuery({
    queryKey: [
      "cancels-instance",
      key,
      steps.map((it) => [it.kind, it.from, it.token]),
      [...tokensAndJoins(page)],
    ],
    queryFn: () => cancelsInstance(page, model, steps),
    gcTime: 0,
  });
  const isValid = steps.length > 0 && !steps.some((it) => variablesFault(it.variables));
  const discard = () => {
    setSteps([]);
    onClose();
  };
  return (
    <section class="workbench stack" aria-label="Modify">
      {endDate === null && (
        <Picker page={page} model={model} labels={labels} selection={selection} draft={draft} />
      )}
      {steps.length > 0 && (
        <ol class="planned" aria-label="Planned changes">
          {steps.map((step, at) => (
            <Planned
              key={`${at} ${step.kind} ${step.from} ${step.to}`}
              step={step}
              number={at + 1}
              text={describe(step, page, labels)}
              onChange={(next) => setSteps(next ? steps.with(at, next) : steps.toSpliced(at, 1))}
            />
          ))}
        </ol>
      )}
      {check.isSuccess && (
        <p class="told" role="status">
          <Icon name="done" /> The dry run passed. Nothing has changed yet.
        </p>
      )}
      {cancels.data && endDate === null && (
        <p class="failed" role="alert">
          <Icon name="incident" /> This removes the last token, which cancels the instance. This
          cannot be undone.
        </p>
      )}
      {apply.data && <OutcomeLine outcome={stateAfter("Modified.", apply.data, page, model)} />}
      <Failed error={check.error ?? apply.error ?? cancels.error} />
      <footer class="row">
        <span class="quiet">
          {endDate === null ? "Nothing changes until you apply." : "The instance has ended."}
        </span>
        <span class="end" />
        <Button onClick={discard}>
          {cancels.data ? "Keep running" : steps.length > 0 ? "Discard" : "Close"}
        </Button>
        <Button disabled={!isValid || check.isPending} onClick={() => check.mutate()}>
          Check
        </Button>
        <Button
          class={cancels.data ? "main danger" : "main"}
          disabled={!isValid || !cancels.isSuccess || apply.isPending}
          onClick={() => apply.mutate()}
        >
          {cancels.data ? "Apply and cancel instance" : "Apply"}
        </Button>
      </footer>
    </section>
  );
}

function describe(step: Step, page: InstancePage, labels: ReadonlyMap<string, string>) {
  const tokens = many(effectOf(step, page).removed, "token");
  const from = <b>{step.token?.label ?? labels.get(step.from) ?? step.from}</b>;
  const to = (
    <>
      <b>{labels.get(step.to) ?? step.to}</b>
      {step.ancestor && ` in ${step.ancestor.label}`}
    </>
  );
  if (step.kind === "start") return <>Add a token at {to}</>;
  if (step.kind === "end")
    return (
      <>
        Cancel {tokens} at {from}
      </>
    );
  return (
    <>
      Move {tokens} from {from} to {to}
    </>
  );
}

interface PlannedProps {
  step: Step;
  number: number;
  text: preact.ComponentChildren;
  /** Without a step, removes it. */
  onChange: (step?: Step) => void;
}

function Planned({ step, number, text, onChange }: PlannedProps) {
  const [isOpen, setIsOpen] = useState(false);
  const hasEditor = isOpen || step.variables !== "";
  return (
    <li>
      <div class="row">
        <span>{text}</span>
        {step.kind !== "end" && !hasEditor && (
          <Button
            class="bare"
            aria-label={`Set variables in change ${number}`}
            onClick={() => setIsOpen(true)}
          >
            <Icon name="edit" /> Set variables
          </Button>
        )}
        <Button class="bare" aria-label={`Undo change ${number}`} onClick={() => onChange()}>
          <Icon name="close" /> Undo
        </Button>
      </div>
      {hasEditor && (
        <JsonField
          label={`Variables of change ${number}, as a JSON object`}
          value={step.variables}
          fault={variablesFault(step.variables)}
          onInput={(variables) => {
            setIsOpen(true);
            onChange({ ...step, variables });
          }}
        />
      )}
    </li>
  );
}
