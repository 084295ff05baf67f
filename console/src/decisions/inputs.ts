/** Rebuilds the variables of an evaluation. The history has only the value of each input expression of a table. */
import type { DecisionTrace } from "../api/types.ts";
import { children, object } from "../json.ts";
import type { Decision } from "./table.ts";

type Decisions = ReadonlyMap<string, Decision>;

export interface Inputs {
  /** One JSON object. */
  variables: string;
  /** The input expressions whose recorded values are in `variables`. */
  recorded: string[];
  /** The other inputs, as `expression = value`. */
  derived: string[];
  /** Whether the current variables of a process instance fill the gaps. */
  hasCurrent: boolean;
}

/** The IDs of a decision and of all that it requires, directly or not. */
export function withRequired(id: string, decisions: Decisions): Set<string> {
  const ids = new Set([id]);
  for (const it of ids) for (const other of decisions.get(it)?.requires ?? []) ids.add(other);
  return ids;
}

const NAME = /[\p{L}_][\p{L}\p{N}_]*|`[^`]+`/gu;
const LITERALS = ["true", "false", "null"];

/** The names of a FEEL path such as `customer.tier`; none for any other expression. */
function pathOf(expression: string): string[] {
  const names = expression.match(NAME) ?? [];
  return names.join(".") === expression ? names.map((it) => it.replaceAll("`", "")) : [];
}

/** Nothing if the path leads through a value that is not an object, as in a list projection. */
function withValue(json: string, [name, ...rest]: string[], value: string): string | undefined {
  if (name === undefined) return value;
  if (json === "null" && value === "null") return json;
  if (json !== "null" && !json.startsWith("{")) return undefined;
  const members = children(json);
  const member = withValue(members.get(name) ?? "null", rest, value);
  return member && object(members.set(name, member));
}

export function rebuildInputs(
  traces: readonly DecisionTrace[],
  decisions: Decisions,
  current: ReadonlyMap<string, string>,
): Inputs {
  let variables = object(current);
  const [recorded, derived] = [new Set<string>(), new Set<string>()];
  for (const { decisionDefinitionId, evaluatedInputs } of traces) {
    const decision = decisions.get(decisionDefinitionId);
    const results = decision?.requires.flatMap((id) => [id, decisions.get(id)?.variable]) ?? [];
    for (const [at, { inputId, inputName, inputValue }] of evaluatedInputs.entries()) {
      const columns = decision?.table?.inputs ?? [];
      const column = columns.find((it) => it.id !== "" && it.id === inputId) ?? columns[at];
      const expression = column?.expression ?? "";
      const path = pathOf(expression);
      if (LITERALS.includes(expression) || results.includes(path[0] ?? "")) continue;
      const next = path.length > 0 && withValue(variables, path, inputValue || "null");
      if (next) {
        variables = next;
        recorded.add(expression);
      } else {
        derived.add(`${expression || inputName} = ${inputValue}`);
      }
    }
  }
  return {
    variables,
    recorded: [...recorded],
    derived: [...derived],
    hasCurrent: current.size > 0,
  };
}
