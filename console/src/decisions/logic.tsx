/** A decision's table or literal expression, with the inputs and matched rules of an evaluation. */
import type { DecisionTrace } from "../api/types.ts";
import { Nothing } from "../parts/small.tsx";
import type { Decision, DecisionTable } from "./table.ts";
import "./decisions.css";

export function Logic({ decision, trace }: { decision: Decision; trace?: DecisionTrace }) {
  if (decision.table) return <RuleTable table={decision.table} trace={trace} />;
  if (decision.expression !== undefined) return <pre class="padded">{decision.expression}</pre>;
  return (
    <Nothing>
      Only decision tables and literal expressions are shown. The DMN file has this decision's
      logic.
    </Nothing>
  );
}

function RuleTable({ table, trace }: { table: DecisionTable; trace: DecisionTrace | undefined }) {
  const isAnnotated = table.rules.some((it) => it.note !== "");
  const matched = new Set(trace?.matchedRules.map((it) => it.ruleIndex));
  const values = new Map(trace?.evaluatedInputs.map((it) => [it.inputId, it.inputValue]));
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a keyboard must be able to scroll a wide table
    <div class="scrolled" tabIndex={0}>
      <table class="rules" aria-label={`Rules, ${table.hitPolicy}`}>
        <thead>
          <tr>
            <th title="Hit policy">{table.hitPolicy}</th>
            {table.inputs.map((it) => (
              <th key={it.id}>
                {it.label}
                {trace && <b class="value input">{values.get(it.id) ?? ""}</b>}
              </th>
            ))}
            {table.outputs.map((it) => (
              <th key={it.id} class="output">
                ▶ {it.label}
              </th>
            ))}
            {isAnnotated && <th>Annotation</th>}
          </tr>
        </thead>
        <tbody>
          {table.rules.map((rule, at) => (
            <tr key={rule.id} class={matched.has(at + 1) ? "matched" : ""}>
              <td>
                {at + 1} {matched.has(at + 1) && <b>matched</b>}
              </td>
              {rule.inputs.map((entry, column) => (
                <td key={table.inputs[column]?.id ?? column} class="value">
                  {entry || "–"}
                </td>
              ))}
              {rule.outputs.map((entry, column) => (
                <td key={table.outputs[column]?.id ?? column} class="value output">
                  {entry}
                </td>
              ))}
              {isAnnotated && <td class="quiet">{rule.note}</td>}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
