/** Evaluates expressions and decisions on the server, with given variables. Nothing is stored. */
import { callForText, post, Raw, Refusal } from "../api/client.ts";
import { findFirst } from "../api/paging.ts";
import type { DecisionDryRun } from "../api/schema.ts";
import { children, object } from "../json.ts";
import type { Mapping } from "../model/model.ts";
import { cached } from "./cache.ts";
import type { Node } from "./definition.ts";
import { mentions, rootOf, type Variables, withMember } from "./scopes.ts";

/** The history does not determine a result. The message continues the element's name. */
export class Undetermined extends Error {}

/** The result depends on something that only running the element provides. */
export class Volatile extends Undetermined {}

interface Result {
  value: string;
  warning: string | undefined;
}

/** The clock, randomness and cluster variables are not in the history. */
const VOLATILE = /\b(now|today|uuid|random\s+number)\s*\(|\bcamunda\s*\./;

/** The decisions of one evaluation that are searched for its root. */
const DECISIONS_MAX = 1_000;

export const isExpression = (text: string): boolean => text.trimStart().startsWith("=");

function undetermined(error: unknown): never {
  const isInvalid = error instanceof Refusal && [400, 413].includes(error.status);
  throw isInvalid ? new Undetermined(`cannot be evaluated: ${error.message}`) : error;
}

/** Caches the results for one examination. */
export class Evaluator {
  /** The warnings of results that have a null, which is what a missing variable gives. */
  readonly warnings: string[] = [];

  constructor(private readonly decisionXml: (key: string) => Promise<string>) {}

  private readonly send = cached(async (expression: string, variables: string): Promise<Result> => {
    const body = new Raw(`{"expression":${JSON.stringify(expression)},"variables":${variables}}`);
    const text = await callForText("POST", "/v2/expression/evaluation", { body }).catch(
      undetermined,
    );
    const value = children(text).get("result");
    if (value === undefined) throw new Error("The evaluation has returned no result.");
    return { value, warning: JSON.parse(text).warnings[0]?.message };
  });

  private noted({ value, warning }: Result): string {
    if (warning && /\bnull\b/.test(value)) this.warnings.push(warning);
    return value;
  }

  async feel(source: string, variables: Variables): Promise<string> {
    if (!isExpression(source)) return JSON.stringify(source);
    const stored = variables.get(source.trim().slice(1).trim());
    if (stored !== undefined) return stored;
    if (VOLATILE.test(source))
      throw new Volatile("reads the clock, a random value or a cluster variable");
    const read = [...variables].filter(([name]) => mentions(source, name));
    return this.noted(await this.send(source, object(read)));
  }

  /** Each mapping sees the results of those before it. A nested target updates a variable of `outer`. */
  async map(mappings: readonly Mapping[], visible: Variables, outer?: Variables) {
    const [seen, results] = [new Map(visible), new Map<string, string>()];
    for (const { source, target } of mappings) {
      const value = await this.feel(source, seen);
      const [name, path] = [rootOf(target), target.split(".").slice(1)];
      seen.set(name, withMember(seen.get(name), path, value));
      results.set(name, withMember(results.get(name) ?? outer?.get(name), path, value));
    }
    return results;
  }

  /** The ids of the elements to which an exclusive or inclusive gateway sends a token. */
  async split({ kind, flows }: Node, variables: Variables): Promise<string[]> {
    const chosen: string[] = [];
    for (const { to, condition, isDefault } of flows) {
      const holds = condition ? await this.feel(condition, variables) : String(!isDefault);
      if (holds !== "true" && holds !== "false")
        throw new Undetermined(`has a condition that gives ${holds}`);
      if (holds === "true") chosen.push(to);
      if (holds === "true" && kind === "ExclusiveGateway") break;
    }
    return chosen.length > 0 ? chosen : flows.filter((it) => it.isDefault).map((it) => it.to);
  }

  /** The recorded evaluation of a business rule task. */
  readonly evaluationOf = cached(async (elementInstanceKey: string) => {
    const sort = [{ field: "evaluationDate", order: "DESC" }];
    const search = { filter: { elementInstanceKey }, sort };
    const { items } = await findFirst("decision-instances", search, DECISIONS_MAX);
    const root = items.find((it) => it.decisionDefinitionKey === it.rootDecisionDefinitionKey);
    if (!root) throw new Undetermined("has no recorded evaluation that you may read");
    return root;
  });

  async decide(key: string, id: string, evaluationDate: string, variables: Variables) {
    const xml = await this.decisionXml(key);
    const one = object([
      ["decisionDefinitionId", JSON.stringify(id)],
      ["evaluationDate", JSON.stringify(evaluationDate)],
      ["variables", object(variables)],
    ]);
    const body = new Raw(`{"xml":${JSON.stringify(xml)},"cases":[${one}]}`);
    const path = "/v2/decision-definitions/dry-run";
    const [result] = (await post<DecisionDryRun>(path, body).catch(undetermined)).results;
    if (!result) throw new Error("The dry run has returned no result.");
    if (result.failureMessage !== null) throw new Undetermined(`fails: ${result.failureMessage}`);
    if (result.variablesRead.includes("camunda")) throw new Volatile("reads a cluster variable");
    return this.noted({ value: result.output, warning: result.warnings[0] });
  }
}
