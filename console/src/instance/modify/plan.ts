/** A planned modification: its request, its effect on the diagram, and whether it cancels the instance. */
import type { InstancePage } from "../../api/types.ts";
import type { ElementBadge } from "../../diagram/badges.ts";
import type { Model } from "../../model/model.ts";
import { keyOf, modelIdOf, searchElements } from "../scopes.ts";
import { activeBodies, joinsOf, leavesNoToken, tokenCount, tokensAndJoins } from "../tokens.ts";

export interface Step {
  kind: "start" | "end" | "move";
  from: string;
  to: string;
  /** JSON object. */
  variables: string;
  /** Limits the step to one element instance of `from`. The keys are those of its path, its own last. */
  token?: { keys: string[]; label: string };
  /** The element instance that gets the token, where the model allows several. */
  ancestor?: { key: string; label: string };
}

const tokenKey = (step: Step): string | undefined => step.token?.keys.at(-1);

/** The steps as the API takes them. Variables are JSON texts and stay as they were typed. */
export function modification(steps: readonly Step[]): string {
  const text = JSON.stringify;
  const withVariables = (instruction: object, { variables }: Step) =>
    variables.trim()
      ? `${text(instruction).slice(0, -1)},"variableInstructions":[{"variables":${variables}}]}`
      : text(instruction);
  const of = (kind: Step["kind"], instruction: (step: Step) => object) =>
    steps
      .filter((it) => it.kind === kind)
      .map((it) => withVariables(instruction(it), it))
      .join(",");
  const starts = of("start", (it) => ({
    elementId: it.to,
    ancestorElementInstanceKey: it.ancestor?.key,
  }));
  const ends = of("end", (it) =>
    it.token ? { elementInstanceKey: tokenKey(it) } : { elementId: it.from },
  );
  const moves = of("move", (it) => ({
    sourceElementInstruction: it.token
      ? { sourceType: "byKey", sourceElementInstanceKey: tokenKey(it) }
      : { sourceType: "byId", sourceElementId: it.from },
    targetElementId: it.to,
    ancestorScopeInstruction: it.ancestor
      ? { ancestorScopeType: "direct", ancestorElementInstanceKey: it.ancestor.key }
      : { ancestorScopeType: "inferred" },
  }));
  return `{"activateInstructions":[${starts}],"terminateInstructions":[${ends}],"moveInstructions":[${moves}]}`;
}

/** Whether one of the steps already takes the token, or one of the tokens, that this step takes. */
export const overlaps = (steps: readonly Step[], step: Pick<Step, "from" | "token">): boolean =>
  steps.some(
    (it) =>
      it.from === step.from &&
      (!it.token || !step.token || tokenKey(it) === step.token.keys.at(-1)),
  );

/** How many tokens a step removes and adds. */
export function effectOf(step: Step, page: InstancePage): { removed: number; added: number } {
  if (step.kind === "start") return { removed: 0, added: 1 };
  const removed = step.token ? 1 : tokenCount(tokensAndJoins(page).get(step.from));
  // A multi-instance activity moves as a whole.
  const moved = step.token ? 1 : activeBodies(page, step.from) || removed;
  return { removed, added: step.kind === "move" ? moved : 0 };
}

/** The badges and markers of a diagram that shows the steps. */
export function preview(page: InstancePage, steps: readonly Step[]) {
  const badges = tokensAndJoins(page);
  const markers: Record<string, string> = {};
  const mark = (id: string, field: "added" | "removed", number: number) => {
    const badge: ElementBadge = badges.get(id) ?? { active: 0, incidents: 0 };
    badges.set(id, { ...badge, [field]: (badge[field] ?? 0) + number });
    markers[id] = `${markers[id] ?? ""} token-${field}`;
  };
  for (const step of steps) {
    const { removed, added } = effectOf(step, page);
    if (step.kind !== "start") mark(step.from, "removed", removed);
    if (step.kind !== "end") mark(step.to, "added", added);
  }
  return { badges, markers };
}

/** Whether the steps remove the last token, which cancels the instance. */
export async function cancelsInstance(
  page: InstancePage,
  model: Model,
  steps: readonly Step[],
): Promise<boolean> {
  if (steps.length === 0 || steps.some((it) => it.kind !== "end")) return false;
  const ids = steps.filter((it) => !it.token).map((it) => it.from);
  const keys = steps.map(tokenKey);
  const onPaths = steps.flatMap((it) => it.token?.keys ?? []);
  if (onPaths.length === 0) return leavesNoToken(page, model, ids);
  // A scope ends with its last child.
  const ends = async (scope: string): Promise<boolean> => {
    const joins = joinsOf(page).filter((it) => it.elementInstanceKey === scope);
    if (joins.some((it) => !ids.includes(it.elementId))) return false;
    const children = await searchElements({ elementInstanceScopeKey: scope, state: "ACTIVE" });
    const endsById = new Set(
      [...new Set(children.map(modelIdOf))].filter((id) => leavesNoToken(page, model, ids, id)),
    );
    for (const child of children) {
      if (keys.includes(keyOf(child)) || endsById.has(modelIdOf(child))) continue;
      if (!onPaths.includes(keyOf(child)) || !(await ends(keyOf(child)))) return false;
    }
    return true;
  };
  return ends(page.instance.processInstanceKey);
}
