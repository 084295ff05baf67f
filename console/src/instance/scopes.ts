/** The scopes of a process instance: which element instance contains which, and the item of each iteration. */
import { useQuery } from "@tanstack/preact-query";
import { findAll } from "../api/paging.ts";
import type { ElementInstance, Variable } from "../api/types.ts";
import { count } from "../format.ts";
import type { Model } from "../model/model.ts";

export const ELEMENTS = "/v2/element-instances/search";
export const VARIABLES = "/v2/variables/search";
export const BODY = "MULTI_INSTANCE_BODY";

/** The types of element instances that contain others of the same process instance. */
export const CONTAINERS = [
  BODY,
  "SUB_PROCESS",
  "EVENT_SUB_PROCESS",
  "AD_HOC_SUB_PROCESS",
  "AD_HOC_SUB_PROCESS_INNER_INSTANCE",
];

export const keyOf = (it: ElementInstance): string => it.elementInstanceKey;

/** The id in the model: the inner instance of an ad-hoc sub-process has a suffix. */
export const modelIdOf = (it: { elementId: string }): string => it.elementId.replace(/#.*/, "");

export const searchElements = (filter: object, signal?: AbortSignal) =>
  findAll("element-instances", filter, { signal });

/** An element instance never changes its scope, so the page of an instance keeps what it has learned. */
let cache = { instance: "", parents: new Map<string, string>() };

/** The known scope keys of a process instance's element instances. */
export function knownParents(instance: string): Map<string, string> {
  if (cache.instance !== instance) cache = { instance, parents: new Map() };
  return cache.parents;
}

/**
 * Finds the scope of each child among the candidates. Brokers of earlier releases only filter by scope. So the candidates
 * are numbered from 1, and one search per bit finds the children whose scope has that bit set: 11 searches for 1 500
 * candidates. A child of no candidate gets `undefined`.
 */
export async function findParents(
  children: readonly string[],
  candidates: readonly string[],
  childrenIn: (scopes: string[]) => Promise<readonly string[]>,
): Promise<(string | undefined)[]> {
  const bits = Array.from({ length: 32 - Math.clz32(candidates.length) }, (_, at) => 1 << at);
  const found = await Promise.all(
    bits.map(
      async (bit) => new Set(await childrenIn(candidates.filter((_, at) => (at + 1) & bit))),
    ),
  );
  const numberOf = (child: string) =>
    bits.reduce((sum, bit, at) => (found[at]?.has(child) ? sum + bit : sum), 0);
  return children.map((child) => candidates[numberOf(child) - 1]);
}

/** For each key, the keys from the outermost scope below the process down to itself. */
async function keyPaths(instance: string, keys: readonly string[]): Promise<string[][]> {
  const parents = knownParents(instance);
  const filter = { processInstanceKey: instance };
  const pathOf = (key: string | undefined): string[] =>
    key === undefined || key === instance ? [] : [...pathOf(parents.get(key)), key];
  // A wait state can name an element instance that the history does not have yet. Its scope is not the process.
  const unknown = keys.filter((it) => !parents.has(it) && it !== instance);
  const existing =
    unknown.length > 0
      ? await searchElements({ ...filter, elementInstanceKey: { $in: unknown } })
      : [];
  const known = [...keys.filter((it) => parents.has(it)), ...existing.map(keyOf)];
  let containers: string[] | undefined;
  for (;;) {
    const children = [...new Set(known.flatMap(pathOf))].filter((it) => !parents.has(it));
    if (children.length === 0) return keys.map((it) => (parents.has(it) ? pathOf(it) : []));
    containers ??= (await searchElements({ ...filter, type: { $in: CONTAINERS } })).map(keyOf);
    // A scope is created before its children, so its key is lower.
    const candidates = containers.filter((it) => children.some((key) => BigInt(it) < BigInt(key)));
    const found = await findParents(children, candidates, async (scopes) => {
      const within = {
        elementInstanceKey: { $in: children },
        elementInstanceScopeKey: { $in: scopes },
      };
      return (await searchElements({ ...filter, ...within })).map(keyOf);
    });
    for (const [at, child] of children.entries()) parents.set(child, found[at] ?? instance);
  }
}

/** The scopes whose variables an element instance sees, from the process instance down to itself. */
export async function scopesAround(instance: string, element: string): Promise<string[]> {
  const [path = []] = await keyPaths(instance, [element]);
  return [instance, ...path];
}

export interface Iteration {
  /** `loopCounter`; unknown until the iteration has its variables. */
  number?: number;
  item?: Variable;
}

/** The number and item of each of these multi-instance iterations, by key. */
export async function readIterations(
  iterations: readonly ElementInstance[],
  model: Model | undefined,
  signal: AbortSignal,
): Promise<Record<string, Iteration>> {
  if (iterations.length === 0) return {};
  const itemName = (it: ElementInstance) => model?.elements.get(it.elementId)?.inputElement;
  const names = [...new Set(["loopCounter", ...iterations.flatMap((it) => itemName(it) ?? [])])];
  const filter = { scopeKey: { $in: iterations.map(keyOf) }, name: { $in: names } };
  const items = await findAll("variables", filter, { signal });
  const byScope = Map.groupBy(items, (it) => it.scopeKey);
  return Object.fromEntries(
    iterations.map((it) => {
      const named = (name?: string) => byScope.get(keyOf(it))?.find((one) => one.name === name);
      const [number, item] = [Number(named("loopCounter")?.value), named(itemName(it))];
      return [keyOf(it), { ...(number && { number }), ...(item && { item }) }];
    }),
  );
}

export interface Scope {
  element: ElementInstance;
  /** Set for a child of a multi-instance body. */
  iteration?: Iteration | undefined;
}

/** An element instance after the scopes around it, outermost first. The process is not part of it. */
export type Path = readonly Scope[];

/** The paths of element instances, by key. A key that is not in this process instance has an empty path. */
export function usePaths(instance: string, keys: readonly string[], model: Model | undefined) {
  return useQuery({
    queryKey: ["changing", "paths", instance, keys, model !== undefined],
    queryFn: async ({ signal }): Promise<Record<string, Path>> => {
      const paths = await keyPaths(instance, keys);
      const all = [...new Set(paths.flat())];
      const filter = { processInstanceKey: instance, elementInstanceKey: { $in: all } };
      const found = all.length > 0 ? await searchElements(filter, signal) : [];
      const rows = new Map(found.map((it) => [keyOf(it), it]));
      const inBodies = new Set(
        paths.flatMap((path) =>
          path.filter((_, at) => rows.get(path[at - 1] ?? "")?.type === BODY),
        ),
      );
      const isIteration = (it: ElementInstance) => inBodies.has(keyOf(it));
      const iterations = await readIterations(found.filter(isIteration), model, signal);
      const scopes = (path: string[] = []) =>
        path
          .flatMap((key) => rows.get(key) ?? [])
          .map((element) => ({ element, iteration: iterations[keyOf(element)] }));
      return Object.fromEntries(keys.map((key, at) => [key, scopes(paths[at])]));
    },
    // Paths are looked up by key, so those of an earlier request are never mistaken for these.
    placeholderData: (before) => before,
    enabled: keys.length > 0,
  });
}

/** `Ship`, or `Ship #3` for an iteration. */
export function scopeName({ element, iteration }: Scope, model?: Model): string {
  const isInner = element.elementId !== modelIdOf(element);
  const name = (isInner && model?.elements.get(modelIdOf(element))?.name) || element.elementName;
  return iteration?.number ? `${name} #${count(iteration.number)}` : name;
}

/** Enough of an item to recognise it in one line. */
const ITEM_CHARS = 60;

export function itemText({ name, value }: Variable): string {
  return `${name} = ${value.length > ITEM_CHARS ? `${value.slice(0, ITEM_CHARS)}…` : value}`;
}

/** `Each order #3 (order = "A7") › Ship`. Bodies and inner instances that only repeat a name are left out. */
export function pathText(path: Path, model?: Model): string {
  return path
    .filter((it, at) => !path[at + 1]?.iteration && it.element.elementId === modelIdOf(it.element))
    .map(
      (it) =>
        scopeName(it, model) + (it.iteration?.item ? ` (${itemText(it.iteration.item)})` : ""),
    )
    .join(" › ");
}

/** The keys of an active element instance and of all active ones inside it. */
export async function activeWithin(
  element: ElementInstance,
  signal: AbortSignal,
): Promise<string[]> {
  let keys: string[] = [];
  for (let level = [element]; level.length > 0;) {
    keys = keys.concat(level.map(keyOf));
    const scopes = level.filter((it) => CONTAINERS.includes(it.type)).map(keyOf);
    const filter = { elementInstanceScopeKey: { $in: scopes }, state: "ACTIVE" };
    level = scopes.length > 0 ? await searchElements(filter, signal) : [];
  }
  return keys;
}
