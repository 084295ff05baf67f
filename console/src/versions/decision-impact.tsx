/** Lists the recorded results that a DMN file would change. Nothing is deployed or stored. */
import { useQuery } from "@tanstack/preact-query";
import { useMemo, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { lacking, permissionText } from "../access/denial.ts";
import { address } from "../address.ts";
import type { DecisionDefinition } from "../api/types.ts";
import { READ_DEFINITION, READ_INSTANCE } from "../decisions/queries.ts";
import { type Decision, readDecisions } from "../decisions/table.ts";
import { count, many } from "../format.ts";
import { useFirstRows } from "../parts/more.tsx";
import { Button, LoadingOrFailed, Time } from "../parts/small.tsx";
import { checkDecision, type Outcome } from "./impact.ts";
import "./versions.css";

/** The latest evaluations of a decision that are checked at first, and on request. Each takes a request. */
const [CHECKED_FEW, CHECKED_MANY] = [100, 1_000];
/** Changed results at first, and with each "Show more". */
const ROWS = 20;

interface Props {
  xml: string;
  tenantId?: string | undefined;
  /** Checks the evaluations of this version, and not those of all decisions in the file. */
  only?: DecisionDefinition;
}

export function DecisionImpact({ xml, tenantId, only }: Props) {
  const access = useAccess();
  const decisions = useMemo(() => [...readDecisions(xml).values()], [xml]);
  const checked = decisions.filter((it) => !only || it.id === only.decisionDefinitionId);
  if (checked.length === 0) return null;
  const filter = { tenantId, decisionDefinitionKey: only?.decisionDefinitionKey };
  return (
    <section class="stack impact" aria-label="Effect on recorded evaluations">
      <h3>Effect on recorded evaluations{only && ` of version ${only.version}`}</h3>
      {access.can("RESOURCE:CREATE") || access.can("EXPRESSION:EVALUATE") ? (
        checked.map((it) => <OneDecision key={it.id} decision={it} xml={xml} filter={filter} />)
      ) : (
        <p class="quiet">{lacking(permissionText("EXPRESSION:EVALUATE", "*"))}</p>
      )}
    </section>
  );
}

function OneDecision({
  decision: { id, name },
  xml,
  filter,
}: {
  decision: Decision;
  xml: string;
  filter: object;
}) {
  const access = useAccess();
  const [max, setMax] = useState(CHECKED_FEW);
  const lacks = ([READ_INSTANCE, READ_DEFINITION] as const).find((it) => !access.can(it, id));
  const canReadVariables = access.canProcess("READ_PROCESS_INSTANCE");
  const { data, error } = useQuery({
    queryKey: ["decision-impact", id, xml, filter, max],
    queryFn: ({ signal }) =>
      checkDecision({
        xml,
        filter: { ...filter, decisionDefinitionId: id },
        max,
        canReadVariables,
        signal,
      }),
    enabled: !lacks,
    // Not again after the deployment, which invalidates all queries.
    staleTime: "static",
    gcTime: 0,
  });
  if (lacks)
    return (
      <p class="quiet">
        {name} is not checked. {lacking(permissionText(lacks, id))}
      </p>
    );
  if (!data) return <LoadingOrFailed error={error}>({name} is not checked.)</LoadingOrFailed>;
  if (data.length === 0) return <p class="quiet">{name} has no recorded evaluations.</p>;
  const { changed = [], unknown = [] } = Object.groupBy(data, (it) => it.verdict);
  const compared = data.filter((it) => it.verdict !== "unknown");
  const assumed = [...new Set(compared.flatMap((it) => it.assumed))];
  return (
    <div class="stack">
      <div class={`told row ${changed.length + unknown.length > 0 ? "warned" : ""}`} role="status">
        <span>
          <b>{name}:</b>{" "}
          {compared.length > 0 &&
            `${count(changed.length)} of ${many(compared.length, "result")} would change. `}
          {unknown.length > 0 && `${many(unknown.length, "evaluation")} cannot be checked. `}
          {data.length === max && `Only the latest ${count(max)} were read.`}
        </span>
        {data.length === max && max < CHECKED_MANY && (
          <Button onClick={() => setMax(CHECKED_MANY)}>
            Check the latest {count(CHECKED_MANY)}
          </Button>
        )}
      </div>
      {[...Map.groupBy(unknown, (it) => it.reason)].map(([reason, them]) => (
        <p key={reason} class="quiet">
          {reason} ({count(them.length)}).
        </p>
      ))}
      {assumed.length > 0 && (
        <p class="quiet">
          Not recorded, or only in part, and taken from the current state of each process instance:{" "}
          {assumed.join(", ")}.
        </p>
      )}
      {changed.length > 0 && <Changed name={name} outcomes={changed} />}
    </div>
  );
}

const rules = (numbers: readonly number[]) =>
  numbers.length > 0 && (
    <div class="quiet">
      {numbers.length > 1 ? "rules" : "rule"} {numbers.join(", ")}
    </div>
  );

function Changed({ name, outcomes }: { name: string; outcomes: readonly Outcome[] }) {
  const [shown, more] = useFirstRows(outcomes, ROWS);
  return (
    <div>
      <table aria-label={`Results of ${name} that would change`}>
        <thead>
          <tr>
            <th>Evaluated</th>
            <th>Inputs</th>
            <th>Recorded</th>
            <th>New</th>
          </tr>
        </thead>
        <tbody>
          {shown.map(({ trace, result, inputs }) => (
            <tr key={trace.decisionEvaluationInstanceKey}>
              <td>
                {/* A new tab keeps the dialog and its files. */}
                <a
                  href={address(["decisions", trace.decisionEvaluationInstanceKey])}
                  target="_blank"
                  rel="noopener"
                >
                  <Time at={trace.evaluationDate} />
                </a>
                <div class="quiet">version {trace.decisionDefinitionVersion}</div>
              </td>
              <td class="value">{inputs.join(", ")}</td>
              <td>
                <del class="value">{trace.state === "FAILED" ? "failed" : trace.result}</del>
                {rules(trace.matchedRules.map((it) => it.ruleIndex))}
              </td>
              <td>
                <ins class="value">{result.failureMessage ?? result.output}</ins>
                {rules(result.matchedRuleIndexes)}
                {result.warnings.map((it) => (
                  <div key={it} class="warned">
                    {it}
                  </div>
                ))}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {more}
    </div>
  );
}
