/** Changes of one instance, collected and checked before they are made. The draft outlives the page, not a timer. */

import { useMutation, useQueryClient } from "@tanstack/preact-query";
import { useState } from "preact/hooks";
import { useModel } from "../api/ask.ts";
import { post, Raw } from "../api/client.ts";
import type { InstancePage } from "../api/types.ts";
import { objectFault } from "../json.ts";
import { Dialog } from "../parts/dialog.tsx";
import { Icon } from "../parts/icon.tsx";
import { Failed, Loading } from "../parts/small.tsx";
import { leavesNoToken, tokensOf } from "./tokens.ts";

export interface Step {
  kind: "start" | "end" | "move";
  from: string;
  to: string;
  /** JSON object. */
  variables: string;
}

const KINDS: Record<Step["kind"], string> = {
  move: "Move tokens from",
  start: "Add a token at",
  end: "Cancel tokens at",
};

/** The steps as the API takes them. Variables are JSON texts and stay as they were typed. */
export function modification(steps: readonly Step[]): string {
  const variables = ({ variables }: Step) =>
    variables.trim() ? `,"variableInstructions":[{"variables":${variables}}]` : "";
  const text = JSON.stringify;
  const of = (kind: Step["kind"], write: (step: Step) => string) =>
    steps
      .filter((it) => it.kind === kind)
      .map(write)
      .join(",");
  const starts = of("start", (it) => `{"elementId":${text(it.to)}${variables(it)}}`);
  const ends = of("end", (it) => `{"elementId":${text(it.from)}}`);
  const moves = of(
    "move",
    (it) =>
      `{"sourceElementInstruction":{"sourceType":"byId","sourceElementId":${text(it.from)}},"targetElementId":${text(it.to)},` +
      `"ancestorScopeInstruction":{"ancestorScopeType":"inferred"}${variables(it)}}`,
  );
  return `{"activateInstructions":[${starts}],"terminateInstructions":[${ends}],"moveInstructions":[${moves}]}`;
}

export function ModifyDialog({ page, onClose }: { page: InstancePage; onClose: () => void }) {
  const key = page.instance.processInstanceKey;
  const client = useQueryClient();
  const model = useModel(
    page.instance.processDefinitionKey,
    page.instance.processDefinitionId,
  ).data;
  const [steps, setSteps] = useDraft(`modify ${key}`);
  const send = (dryRun: boolean) =>
    post(
      `/v2/process-instances/${key}/modification${dryRun ? "?dryRun=true" : ""}`,
      new Raw(modification(steps)),
    );
  const check = useMutation({ mutationFn: () => send(true) });
  const apply = useMutation({
    mutationFn: () => send(false),
    onSuccess: async () => {
      setSteps([]);
      await client.invalidateQueries({ queryKey: ["changing"] });
      onClose();
    },
  });
  const change = (next: Step[]) => {
    check.reset();
    apply.reset();
    setSteps(next);
  };
  const name = (id: string) => model?.elements.get(id)?.name ?? id;
  const cancelsInstance =
    model !== undefined &&
    steps.length > 0 &&
    steps.every((it) => it.kind === "end") &&
    leavesNoToken(
      page,
      model,
      steps.map((it) => it.from),
    );
  return (
    <Dialog title={`Modify ${page.instance.businessId ?? key}`} onClose={onClose}>
      <div class="stack">
        {steps.length === 0 && (
          <p class="quiet">
            Nothing changes until you apply. What you collect here is kept in this tab.
          </p>
        )}
        <ol class="steps">
          {steps.map((step, at) => (
            <li key={`${at} ${step.kind} ${step.from} ${step.to}`}>
              {KINDS[step.kind]} <b>{name(step.kind === "start" ? step.to : step.from)}</b>
              {step.kind === "move" && (
                <>
                  {" "}
                  to <b>{name(step.to)}</b>
                </>
              )}
              {step.variables && <code> {step.variables}</code>}{" "}
              <button
                type="button"
                class="bare"
                aria-label={`Undo step ${at + 1}`}
                onClick={() => change(steps.toSpliced(at, 1))}
              >
                <Icon name="close" />
              </button>
            </li>
          ))}
        </ol>
        {model ? (
          <NewStep
            page={page}
            elements={[...model.elements.values()]}
            onAdd={(step) => change([...steps, step])}
          />
        ) : (
          <Loading />
        )}
        {check.isSuccess && (
          <p class="told" role="status">
            <Icon name="done" /> The server would do it.
          </p>
        )}
        {cancelsInstance && (
          <p class="failed" role="alert">
            <Icon name="incident" /> This removes the last token, which cancels the instance. This
            cannot be undone.
          </p>
        )}
        <Failed error={check.error ?? apply.error} />
        <footer class="row">
          <span class="end" />
          <button type="button" onClick={onClose}>
            {cancelsInstance ? "Keep running" : "Close"}
          </button>
          <button
            type="button"
            disabled={steps.length === 0 || check.isPending}
            onClick={() => check.mutate()}
          >
            Check
          </button>
          <button
            type="button"
            class={cancelsInstance ? "main danger" : "main"}
            disabled={steps.length === 0 || !model || apply.isPending}
            onClick={() => apply.mutate()}
          >
            {cancelsInstance ? "Apply and cancel instance" : "Apply"}
          </button>
        </footer>
      </div>
    </Dialog>
  );
}

interface NewStepProps {
  page: InstancePage;
  elements: readonly { id: string; name: string; kind: string }[];
  onAdd: (step: Step) => void;
}

function NewStep({ page, elements, onAdd }: NewStepProps) {
  const standing = [...tokensOf(page).keys()].map(
    (id) => [id, elements.find((it) => it.id === id)?.name ?? id] as const,
  );
  const [kind, setKind] = useState<Step["kind"]>("move");
  const [from, setFrom] = useState(standing[0]?.[0] ?? "");
  const [to, setTo] = useState("");
  const [variables, setVariables] = useState("");
  const wrong = variables.trim() === "" ? undefined : objectFault(variables);
  const isWhole = (kind === "start" || from !== "") && (kind === "end" || to !== "") && !wrong;
  const add = () => {
    onAdd({
      kind,
      from: kind === "start" ? "" : from,
      to: kind === "end" ? "" : to,
      variables: kind === "end" ? "" : variables.trim(),
    });
    setVariables("");
  };
  return (
    <fieldset class="stack">
      <legend>Add a step</legend>
      <div class="row">
        <select
          aria-label="What"
          value={kind}
          onChange={(event) => setKind(event.currentTarget.value as Step["kind"])}
        >
          {Object.entries(KINDS).map(([id, title]) => (
            <option key={id} value={id}>
              {title}
            </option>
          ))}
        </select>
        {kind !== "start" && (
          <select
            aria-label="From"
            value={from}
            onChange={(event) => setFrom(event.currentTarget.value)}
          >
            {standing.map(([id, name]) => (
              <option key={id} value={id}>
                {name}
              </option>
            ))}
          </select>
        )}
        {kind !== "end" && (
          <select aria-label="To" value={to} onChange={(event) => setTo(event.currentTarget.value)}>
            <option value="">element…</option>
            {elements
              .filter((it) => it.kind !== "process" && it.kind !== "boundaryEvent")
              .map((it) => (
                <option key={it.id} value={it.id}>
                  {it.name}
                </option>
              ))}
          </select>
        )}
      </div>
      {kind !== "end" && (
        <label class="field">
          Variables to set, a JSON object; may be empty
          <input
            value={variables}
            placeholder='{"total": 30}'
            onInput={(event) => setVariables(event.currentTarget.value)}
          />
        </label>
      )}
      {wrong && <p class="warned">{wrong}</p>}
      <div>
        <button type="button" disabled={!isWhole} onClick={add}>
          Add
        </button>
      </div>
    </fieldset>
  );
}

/** Steps in the tab's storage. */
function useDraft(name: string): [Step[], (steps: Step[]) => void] {
  const [steps, setSteps] = useState<Step[]>(() => {
    try {
      return JSON.parse(sessionStorage.getItem(name) ?? "[]") as Step[];
    } catch {
      return [];
    }
  });
  return [
    steps,
    (next) => {
      sessionStorage.setItem(name, JSON.stringify(next));
      setSteps(next);
    },
  ];
}
