/**
 * Evaluates a DMN file on the inputs of recorded evaluations, with dry runs that store nothing.
 *
 * The history has the values of input expressions, not variables. So the variables are rebuilt, and an evaluation counts
 * only if its own version reproduces the recorded result from them, and neither version reads one that is unknown.
 * Where that fails, the recorded results of unchanged decisions stand in for those decisions.
 */
import { callForText, post, Raw } from "../api/client.ts";
import { findAll, searchAll } from "../api/paging.ts";
import type { DecisionDryRun, DryRunResult } from "../api/schema.ts";
import type { DecisionInstance, DecisionTrace, Variable } from "../api/types.ts";
import { NO_KEY } from "../decisions/evaluations.tsx";
import { type Inputs, rebuildInputs, withRequired } from "../decisions/inputs.ts";
import { readTrace, xmlPath } from "../decisions/queries.ts";
import { readDecisions } from "../decisions/table.ts";
import { VARIABLES } from "../instance/scopes.ts";
import { canonical, children, object } from "../json.ts";
import {
  isExact,
  isResultVariable,
  resultVariable,
  unchangedDecisions,
  withRecordedResults,
} from "./recorded-results.ts";

/** Evaluations in one request. */
const CHUNK = 100;
/** Characters of variables in one dry run, well below the limit of a request body. */
const CHUNK_CHARS = 500_000;

export interface Outcome {
  trace: DecisionTrace;
  verdict: "same" | "changed" | "unknown";
  result: DryRunResult;
  /** Why the verdict is unknown. */
  reason: string;
  /** Variables that were not recorded, for which the instance's current values were used. */
  assumed: string[];
  /** The inputs of the recorded evaluation, as `name = value`. */
  inputs: string[];
}

export interface Check {
  xml: string;
  /** Selects the evaluations of one decision. */
  filter: object;
  max: number;
  canReadVariables: boolean;
  signal: AbortSignal;
}

interface Case {
  trace: DecisionTrace;
  inputs: Inputs;
  /** The traces of the decision and of those that it requires. */
  related: readonly DecisionTrace[];
}

/** The outcomes for the latest evaluations, the newest first. */
export async function checkDecision(check: Check): Promise<Outcome[]> {
  const { filter, max, signal } = check;
  const sort = [{ field: "evaluationDate", order: "DESC" }];
  const items = await findAll("decision-instances", filter, { sort, max, signal });
  const outcomes: Outcome[] = [];
  for (const [definition, all] of Map.groupBy(items, (it) => it.decisionDefinitionKey)) {
    const old = await callForText("GET", xmlPath(definition), { signal });
    for (let at = 0; at < all.length; at += CHUNK)
      outcomes.push(...(await checkChunk(check, old, all.slice(at, at + CHUNK))));
  }
  return outcomes.sort(
    (one, other) => Date.parse(other.trace.evaluationDate) - Date.parse(one.trace.evaluationDate),
  );
}

/** Checks evaluations of one version, whose file is `old`. */
async function checkChunk(
  check: Check,
  old: string,
  rows: readonly DecisionInstance[],
): Promise<Outcome[]> {
  const { xml, signal } = check;
  const decisions = readDecisions(old);
  const id = rows[0]?.decisionDefinitionId ?? "";
  const ids = withRequired(id, decisions);
  const filter = { decisionEvaluationKey: { $in: rows.map((it) => it.decisionEvaluationKey) } };
  const all = ids.size > 1 ? await findAll("decision-instances", filter, { signal }) : rows;
  const traces = await Promise.all(
    all
      .filter((it) => ids.has(it.decisionDefinitionId))
      .map((it) => readTrace(it.decisionEvaluationInstanceKey, signal)),
  );
  const together = Map.groupBy(traces, (it) => it.decisionEvaluationKey);
  const own = traces.filter((it) => it.decisionDefinitionId === id);
  const casesWith = (variables: readonly Variable[]): Case[] =>
    own.map((trace) => {
      const scopes = [trace.processInstanceKey, trace.elementInstanceKey];
      const current = scopes.flatMap((scope) => variables.filter((it) => it.scopeKey === scope));
      const values = new Map(current.map((it) => [it.name, it.value]));
      const related = together.get(trace.decisionEvaluationKey) ?? [];
      return { trace, related, inputs: rebuildInputs(related, decisions, values) };
    });
  const runBoth = async (cases: Case[]) => ({
    cases,
    before: await dryRun(old, cases, signal),
    after: await dryRun(xml, cases, signal),
  });
  let run = await runBoth(casesWith([]));
  const read = new Set([...run.before, ...run.after].flatMap((it) => it.variablesRead));
  const names = [...read].filter((name) =>
    run.cases.some((it) => !it.inputs.recorded.includes(name)),
  );
  const scopes = own.flatMap((it) =>
    it.processInstanceKey === NO_KEY ? [] : [it.processInstanceKey, it.elementInstanceKey],
  );
  if (check.canReadVariables && names.length > 0 && scopes.length > 0) {
    const wanted = { scopeKey: { $in: scopes }, name: { $in: names } };
    const found = await searchAll<Variable>(
      `${VARIABLES}?truncateValues=false`,
      { filter: wanted },
      { signal },
    );
    if (found.items.length > 0) run = await runBoth(casesWith(found.items));
  }
  const outcomes = judgeAll(run.cases, run.before, run.after);
  const unknown = run.cases.filter((it) =>
    outcomes.some(({ trace, verdict }) => trace === it.trace && verdict === "unknown"),
  );
  const retried = await checkWithResults(check, old, unknown);
  return outcomes.map((it) => retried.find(({ trace }) => trace === it.trace) ?? it);
}

/** Checks cases with the recorded results of the decisions that the new file leaves unchanged. */
async function checkWithResults(
  { xml, signal }: Check,
  old: string,
  cases: readonly Case[],
): Promise<Outcome[]> {
  if (cases.length === 0) return [];
  const unchanged = unchangedDecisions(old, xml);
  const usable = ({ related }: Case) =>
    new Map(
      related
        .filter(
          (it) =>
            it.state !== "FAILED" && unchanged.has(it.decisionDefinitionId) && isExact(it.result),
        )
        .map((it) => [it.decisionDefinitionId, it.result]),
    );
  const outcomes: Outcome[] = [];
  for (const [key, group] of Map.groupBy(cases, (it) =>
    JSON.stringify([...usable(it).keys()].sort()),
  )) {
    const ids: string[] = JSON.parse(key);
    if (ids.length === 0) continue;
    const filled = group.map((it) => {
      const [variables, results] = [children(it.inputs.variables), usable(it)];
      for (const [at, id] of ids.entries())
        variables.set(resultVariable(at), results.get(id) ?? "null");
      return { ...it, inputs: { ...it.inputs, variables: object(variables) } };
    });
    const run = (file: string) => dryRun(withRecordedResults(file, ids), filled, signal);
    outcomes.push(...judgeAll(filled, await run(old), await run(xml)));
  }
  return outcomes;
}

const judgeAll = (
  cases: readonly Case[],
  old: readonly DryRunResult[],
  next: readonly DryRunResult[],
): Outcome[] =>
  cases.flatMap((it, at) => {
    const [before, after] = [old[at], next[at]];
    return before && after ? judge(it, before, after) : [];
  });

async function dryRun(
  xml: string,
  cases: readonly Case[],
  signal: AbortSignal,
): Promise<DryRunResult[]> {
  const chars = cases.reduce((sum, it) => sum + it.inputs.variables.length, 0);
  if (chars > CHUNK_CHARS && cases.length > 1) {
    const half = cases.length >> 1;
    return [
      ...(await dryRun(xml, cases.slice(0, half), signal)),
      ...(await dryRun(xml, cases.slice(half), signal)),
    ];
  }
  const texts = cases.map(({ trace, inputs }) =>
    object([
      ["decisionDefinitionId", JSON.stringify(trace.decisionDefinitionId)],
      ["evaluationDate", JSON.stringify(trace.evaluationDate)],
      ["variables", inputs.variables],
    ]),
  );
  const body = new Raw(`{"xml":${JSON.stringify(xml)},"cases":[${texts.join(",")}]}`);
  return (await post<DecisionDryRun>("/v2/decision-definitions/dry-run", body, signal)).results;
}

function judge(
  { trace, inputs, related }: Case,
  before: DryRunResult,
  after: DryRunResult,
): Outcome {
  const known = children(inputs.variables);
  const read = [...new Set([...before.variablesRead, ...after.variablesRead])];
  const missing = read.filter((it) => !known.has(it));
  const isRecorded = (it: DryRunResult) =>
    trace.state === "FAILED"
      ? it.failureMessage !== null
      : it.failureMessage === null && canonical(it.output) === canonical(trace.result || "null");
  const reason =
    missing.length > 0
      ? `These variables were not recorded: ${missing.sort().join(", ")}`
      : isRecorded(before)
        ? ""
        : "Its own version gives another result from the recorded inputs";
  const assumed = inputs.hasCurrent
    ? after.variablesRead.filter((it) => !inputs.recorded.includes(it) && !isResultVariable(it))
    : [];
  const verdict = reason ? "unknown" : isRecorded(after) ? "same" : "changed";
  // A literal expression records no inputs.
  const shown =
    trace.evaluatedInputs.length > 0
      ? trace.evaluatedInputs.map((it) => `${it.inputName || it.inputId} = ${it.inputValue}`)
      : [
          ...before.variablesRead
            .filter((it) => !isResultVariable(it))
            .map((it) => `${it} = ${known.get(it)}`),
          ...related
            .filter((it) => it !== trace)
            .map((it) => `${it.decisionDefinitionId} = ${it.result}`),
        ];
  return { trace, verdict, result: after, reason, assumed, inputs: shown };
}
