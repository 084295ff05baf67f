/** Two versions of a decision: the changed rules of it and of the decisions that it requires. */
import { useMemo, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import type { DecisionDefinition } from "../api/types.ts";
import { withRequired } from "../decisions/inputs.ts";
import { Logic } from "../decisions/logic.tsx";
import { useDecisionFile } from "../decisions/queries.ts";
import type { Decision, DecisionTable } from "../decisions/table.ts";
import { many } from "../format.ts";
import { useFirstRows } from "../parts/more.tsx";
import { LoadingOrFailed, Nothing } from "../parts/small.tsx";
import { DecisionImpact } from "./decision-impact.tsx";
import { FileDiff } from "./file-diff.tsx";
import { type Cell, differs, ruleChanges } from "./rule-changes.ts";
import { TextDiff } from "./text-diff.tsx";

/** Rules at first, and with each "Show more". */
const RULES = 200;

export function DecisionDiff({ from, to }: { from: DecisionDefinition; to: DecisionDefinition }) {
  const tenant = useAccess().tenantOf(from);
  const id = from.decisionDefinitionId;
  const before = useDecisionFile(from.decisionDefinitionKey, id);
  const after = useDecisionFile(to.decisionDefinitionKey, id);
  const error = before.error ?? after.error;
  if (!before.data || !after.data) return <LoadingOrFailed error={error} />;
  const [old, next] = [before.data.decisions, after.data.decisions];
  return (
    <>
      {[...new Set([...withRequired(id, next), ...withRequired(id, old)])].map((it) => (
        <OneDecision key={it} before={old.get(it)} after={next.get(it)} />
      ))}
      <section class="sheet padded">
        <DecisionImpact xml={after.data.xml} tenantId={tenant} only={from} />
      </section>
      <FileDiff before={before.data.xml} after={after.data.xml} />
    </>
  );
}

function OneDecision({
  before,
  after,
}: {
  before: Decision | undefined;
  after: Decision | undefined;
}) {
  const decision = after ?? before;
  if (!decision) return null;
  const kind = !before ? "added" : !after && "removed";
  const facts = (it: Decision | undefined) => ({
    Name: it?.name,
    "Result variable": it?.variable,
    Requires: it?.requires.toSorted().join(", "),
    "Hit policy": it?.table?.hitPolicy,
  });
  const was: Record<string, string | undefined> = facts(before);
  const changed = Object.entries(facts(after)).filter(([name, it]) => !kind && it !== was[name]);
  return (
    <section class="sheet" aria-label={`Decision ${decision.name}`}>
      <header class="row">
        <h2>{decision.name}</h2>
        {kind && <span class={`diff-kind ${kind}`}>{kind}</span>}
        {changed.map(([name, it]) => (
          <span key={name}>
            {name}: <Changed before={was[name]} after={it} />
          </span>
        ))}
      </header>
      {before && after ? (
        <LogicDiff before={before} after={after} />
      ) : (
        <Logic decision={decision} />
      )}
    </section>
  );
}

function LogicDiff({ before, after }: { before: Decision; after: Decision }) {
  if (before.table && after.table) return <Rules before={before.table} after={after.table} />;
  if (before.expression !== undefined && after.expression !== undefined)
    return <TextDiff before={before.expression} after={after.expression} />;
  return (
    <Nothing>
      Only two tables or two literal expressions are compared here. See the XML below.
    </Nothing>
  );
}

const Changed = ({ before, after }: Cell) => (
  <>
    {before !== undefined && <del>{before || "–"}</del>}
    {before !== undefined && after !== undefined && " → "}
    {after !== undefined && <ins>{after || "–"}</ins>}
  </>
);

const cell = (it: Cell) => (differs(it) ? <Changed {...it} /> : (it.after ?? it.before) || "–");

function Rules({ before, after }: { before: DecisionTable; after: DecisionTable }) {
  const { heads, rules } = useMemo(() => ruleChanges(before, after), [before, after]);
  const [showsAll, setShowsAll] = useState(false);
  const different = rules.filter((it) => it.kind !== "same");
  const [shown, more] = useFirstRows(showsAll ? rules : different, RULES, "rules");
  return (
    <>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a keyboard must be able to scroll a wide table */}
      <div class="scrolled" tabIndex={0}>
        <table class="rules" aria-label="Changed rules">
          <thead>
            <tr>
              <th>Rule</th>
              {heads.map((it, column) => (
                <th key={column}>{cell(it)}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            {shown.map(({ kind, before: was, after: is, cells }) => (
              <tr key={`${was} ${is}`}>
                <td>
                  {[...new Set([was, is])]
                    .flatMap((it) => (it === undefined ? [] : it + 1))
                    .join(" → ")}{" "}
                  {kind !== "same" && <span class={`diff-kind ${kind}`}>{kind}</span>}
                </td>
                {cells.map((it, column) => (
                  <td key={column} class="value">
                    {cell(it)}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {more}
      {different.length < rules.length && (
        <p class="padded">
          <label>
            <input type="checkbox" checked={showsAll} onChange={() => setShowsAll(!showsAll)} />{" "}
            Show {many(rules.length - different.length, "unchanged rule")}
          </label>
        </p>
      )}
    </>
  );
}
