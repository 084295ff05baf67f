/** What an element writes when it completes, in the recorded run or in the fixed one. */
import type { Node } from "./definition.ts";
import type { Evaluator } from "./evaluate.ts";
import { type Assignment, chainOf, rootOf, type Scopes, type Variables } from "./scopes.ts";
import type { Visit } from "./trace.ts";

/** The variables that a worker, a user, a message or a called process has delivered. */
export function delivered(
  visit: Visit,
  node: Node,
  recorded: readonly Assignment[],
  scopes: Scopes,
): Variables {
  if (visit.node.logic) return new Map();
  if (visit.called && node.call) {
    if (!node.call.returnsAll && node.outputs.length === 0) return new Map();
    // The engine drops the copies of the output collections around the call.
    const copies = chainOf(visit).map((it) => it.node.loop?.outputCollection);
    return new Map([...scopes.local(visit.called)].filter(([name]) => !copies.includes(name)));
  }
  if (visit.submitted) return visit.submitted;
  const own = recorded.filter((it) => visit.node.outputs.length === 0 || it.scope === visit);
  return new Map(own.map(({ name, value = "null" }) => [name, value]));
}

/** The scope from which its results propagate. */
const originOf = (visit: Visit, node: Node): Visit =>
  node.outputs.length === 0 || visit.loop === "iteration" ? visit : (visit.parent ?? visit);

/** The variables that it sets. The history lacks those whose value stayed the same. */
export function targetsOf(visit: Visit, result: Variables, scopes: Scopes) {
  const { node } = visit;
  const results = [...result.keys(), ...(node.logic ? [node.logic.resultVariable] : [])];
  const names = node.outputs.length > 0 ? node.outputs.map((it) => rootOf(it.target)) : results;
  return names.map((name) => ({ scope: scopes.owner(originOf(visit, node), name), name }));
}

/** Applies the output mappings to a result, or else propagates it. */
export async function propagate(
  visit: Visit,
  node: Node,
  result: Variables,
  scopes: Scopes,
  evaluator: Evaluator,
): Promise<Assignment[]> {
  const origin = originOf(visit, node);
  const merged = (variables: Variables) =>
    [...variables].map(([name, value]) => ({ scope: scopes.owner(origin, name), name, value }));
  if (node.outputs.length === 0) return merged(result);
  const visible = new Map([...scopes.visible(visit), ...result]);
  const mapped = await evaluator.map(node.outputs, visible, scopes.visible(origin));
  const isLocal = (name: string) => origin === visit && result.has(name);
  return [
    ...[...result]
      .filter(([name]) => !(isLocal(name) && mapped.has(name)))
      .map(([name, value]) => ({ scope: visit, name, value })),
    ...merged(mapped).map((it) => (isLocal(it.name) ? { ...it, scope: visit } : it)),
  ];
}
