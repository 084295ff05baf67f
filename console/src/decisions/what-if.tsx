/** Evaluates a decision again, starting from the variables of an earlier evaluation. */

import { useMutation, useQuery } from "@tanstack/preact-query";
import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { address } from "../address.ts";
import { post, Raw } from "../api/client.ts";
import type { DecisionEvaluation as Evaluated } from "../api/schema.ts";
import type { DecisionInstance, DecisionTrace } from "../api/types.ts";
import { scopesAround } from "../instance/scopes.ts";
import { readVisible } from "../instance/visible-variables.ts";
import { isSameJson, member, objectFault, pretty } from "../json.ts";
import { Form } from "../parts/form.tsx";
import { Failed, Loading } from "../parts/small.tsx";
import { NO_KEY } from "./evaluations.tsx";
import { type Inputs, rebuildInputs, withRequired } from "./inputs.ts";
import { readTrace } from "./queries.ts";
import type { Decision } from "./table.ts";

interface Props {
  trace: DecisionTrace;
  /** All decisions of the same evaluation. */
  evaluated: readonly DecisionInstance[];
  decisions: ReadonlyMap<string, Decision>;
}

export function WhatIf({ trace, evaluated, decisions }: Props) {
  const { processInstanceKey: instance, decisionDefinitionId: id } = trace;
  const hasInstance = useAccess().canProcess("READ_PROCESS_INSTANCE") && instance !== NO_KEY;
  const once = { staleTime: Number.POSITIVE_INFINITY, gcTime: 0 };
  const current = useQuery({
    queryKey: ["decided-with", trace.elementInstanceKey],
    queryFn: async ({ signal }) =>
      readVisible(await scopesAround(instance, trace.elementInstanceKey), undefined, signal),
    enabled: hasInstance,
    ...once,
  });
  const ids = withRequired(id, decisions);
  const keys = evaluated
    .filter((it) => it.decisionDefinitionId !== id && ids.has(it.decisionDefinitionId))
    .map((it) => it.decisionEvaluationInstanceKey);
  const required = useQuery({
    queryKey: ["required-decisions", keys],
    queryFn: ({ signal }) => Promise.all(keys.map((it) => readTrace(it, signal))),
    ...once,
  });
  if (current.isLoading || required.isLoading) return <Loading />;
  const traces = [trace, ...(required.data ?? [])];
  return (
    <>
      <Failed error={current.error ?? required.error} />
      <Evaluation
        trace={trace}
        inputs={rebuildInputs(traces, decisions, current.data ?? new Map())}
      />
    </>
  );
}

function Sources({ inputs: { recorded, derived, hasCurrent } }: { inputs: Inputs }) {
  return (
    <>
      <p class="quiet">
        Recorded with this evaluation: {recorded.join(", ") || "no variables"}.{" "}
        {hasCurrent
          ? "Any other value is the process instance's current one."
          : "Add any other variable that the decision reads."}
      </p>
      {derived.length > 0 && (
        <p class="warned">
          The variables behind these inputs were not recorded: {derived.join("; ")}
        </p>
      )}
    </>
  );
}

function Evaluation({ trace, inputs }: { trace: DecisionTrace; inputs: Inputs }) {
  const [text, setText] = useState(() => pretty(inputs.variables));
  const wrong = objectFault(text);
  const tenant = member("tenantId", useAccess().tenantOf(trace));
  const evaluate = useMutation({
    mutationFn: (variables: string) =>
      post<Evaluated>(
        "/v2/decision-definitions/evaluation",
        new Raw(
          `{"decisionDefinitionKey":"${trace.decisionDefinitionKey}","variables":${variables}${tenant}}`,
        ),
      ),
  });
  const isUnfaithful =
    evaluate.data !== undefined &&
    isSameJson(evaluate.variables, inputs.variables) &&
    !isSameJson(evaluate.data.output || "null", trace.result || "null");
  const own = evaluate.data?.evaluatedDecisions.find(
    (it) => it.decisionDefinitionId === trace.decisionDefinitionId,
  );
  return (
    <section class="sheet">
      <h2>Evaluate with other variables</h2>
      <Form class="padded stack" onSubmit={() => evaluate.mutate(text)}>
        <label class="field">
          Variables
          <textarea
            rows={8}
            spellcheck={false}
            value={text}
            onInput={(event) => setText(event.currentTarget.value)}
          />
        </label>
        <Sources inputs={inputs} />
        {wrong && <p class="warned">{wrong}</p>}
        <div class="row">
          <button type="submit" disabled={wrong !== undefined || evaluate.isPending}>
            Evaluate
          </button>
          {evaluate.data && (
            <span role="status">
              Result: <b class="value">{evaluate.data.output}</b> {evaluate.data.failureMessage}{" "}
              {own && (
                <a href={address(["decisions", own.decisionEvaluationInstanceKey])}>
                  View evaluation
                </a>
              )}
            </span>
          )}
        </div>
        {isUnfaithful && (
          <p class="told warned">
            The result differs although you changed nothing. The decision depends on a variable that
            was not recorded, or on the time.
          </p>
        )}
        <Failed error={evaluate.error} />
        <p class="quiet">
          This affects no process instance. The history records it as a standalone evaluation.
        </p>
      </Form>
    </section>
  );
}
