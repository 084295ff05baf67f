/** The bodies of `POST /console/api/corrections`. Values stay JSON text, so numbers keep all their digits. */
import { object } from "../json.ts";
import type { Plan, Rerun, Write } from "./plan.ts";
import type { Precondition } from "./precondition.ts";

/** The engine's limit for one batch operation. */
export const CORRECTIONS_MAX = 1_000;

/** A quarter of the server's limit, because the log encodes some values with more bytes than JSON. */
export const REQUEST_BYTES_MAX = 1024 * 1024;

const json = JSON.stringify;

const documentOf = (writes: readonly Write[]): string =>
  object(writes.map(({ name, after = "null" }) => [name, after]));

const scoped = (scopeKey: string, variables: string): string =>
  `{"scopeKey":${json(scopeKey)},"variables":${variables}}`;

/** One element of `corrections`. `key` is the outermost instance, and `target` the definition to migrate to. */
export function itemOf(key: string, plan: Plan, target: string): string {
  const instances = plan.preconditions.map((it) => instanceOf(it, plan, target));
  return `{"processInstanceKey":${json(key)},"instances":[${instances}]}`;
}

function instanceOf(precondition: Precondition, plan: Plan, target: string): string {
  const { processInstanceKey, definitionKey, active, unactivated, expected } = precondition;
  const scopes = new Set([processInstanceKey, ...active]);
  const direct = plan.writes.filter((it) => it.scopeId === undefined && scopes.has(it.scopeKey));
  const writes = [...Map.groupBy(direct, (it) => it.scopeKey)];
  const members = new Map([
    ["processInstanceKey", json(processInstanceKey)],
    ["processDefinitionKey", json(definitionKey ?? null)],
    ["activeElementInstanceKeys", json(active)],
    ["unactivatedElementInstanceKeys", json(unactivated)],
    ["expected", `[${[...expected].map(([key, values]) => scoped(key, object(values)))}]`],
    ["writes", `[${writes.map(([key, all]) => scoped(key, documentOf(all)))}]`],
  ]);
  const mapping = plan.migrations.find(
    (it) => it.processInstanceKey === processInstanceKey,
  )?.mapping;
  if (mapping) {
    const migration = { targetProcessDefinitionKey: target, mappingInstructions: mapping };
    members.set("migration", json(migration));
  }
  if (plan.rerun?.processInstanceKey === processInstanceKey)
    members.set("modification", modificationOf(plan.rerun, plan.writes));
  return object(members);
}

/** It restores the variables around its element itself, so the history attributes them to the replaced pass. */
function modificationOf(rerun: Rerun, writes: readonly Write[]): string {
  const instructions = [...Map.groupBy(writes, (it) => it.scopeId)].flatMap(([id, all]) =>
    id === undefined ? [] : `{"scopeId":${json(id)},"variables":${documentOf(all)}}`,
  );
  const activation = object([
    ["elementId", json(rerun.elementId)],
    ["ancestorElementInstanceKey", json(rerun.ancestorKey)],
    ["variableInstructions", `[${instructions}]`],
  ]);
  return object([
    ["activateInstructions", `[${activation}]`],
    ["terminateInstructions", json(rerun.terminate)],
  ]);
}

/** The same item, which the engine rejects. */
export const asStale = (item: string): string => `{"isStale":true,${item.slice(1)}`;

export const bodyOf = (items: readonly string[]): string => `{"corrections":[${items}]}`;

/** Splits items into requests, in order. An item above the size limit gets a request of its own. */
export function split<T extends { item: string }>(all: readonly T[]): T[][] {
  const encoder = new TextEncoder();
  const requests: T[][] = [];
  let bytes = 0;
  for (const it of all) {
    const size = encoder.encode(it.item).length + 1;
    const last = requests.at(-1);
    bytes += size;
    if (last && last.length < CORRECTIONS_MAX && bytes <= REQUEST_BYTES_MAX) last.push(it);
    else {
      requests.push([it]);
      bytes = size;
    }
  }
  return requests;
}
