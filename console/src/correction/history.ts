/** Loads the variable history of an instance and of the instances that it has called. */
import { get } from "../api/client.ts";
import { findAll, isPartial, searchAll } from "../api/paging.ts";
import type { ProcessInstanceStep, StepCoverage } from "../api/schema.ts";
import type { ProcessInstance } from "../api/types.ts";
import type { Process } from "./definition.ts";
import type { Fix } from "./fix.ts";

/** The steps of one instance, with those of the instances that it has called. */
export const STEPS_MAX = 10_000;

export interface History {
  instance: ProcessInstance;
  steps: ProcessInstanceStep[];
  /** The versions that it has had, by key. */
  processes: Map<string, Process>;
  /** The called instances with a complete history, by the key of their call activity. */
  called: Map<string, History>;
}

/** A string says why there is none. */
export async function loadHistory(
  instance: ProcessInstance,
  fix: Fix,
  budget = { steps: STEPS_MAX },
): Promise<History | string> {
  const { processInstanceKey, processDefinitionId } = instance;
  const path = `/v2/process-instances/${processInstanceKey}/steps`;
  const tooLong = `has more than ${STEPS_MAX} steps`;
  if (budget.steps <= 0) return tooLong;
  if (!(await get<StepCoverage>(`${path}/coverage`)).isComplete)
    return `${processDefinitionId} has no complete variable history, so its earlier values are unknown`;
  const search = `${path}/search?truncateValues=false`;
  const found = await searchAll<ProcessInstanceStep>(search, {}, { max: budget.steps });
  const steps = found.items;
  budget.steps -= steps.length;
  if (isPartial(found)) return tooLong;
  const history: History = { instance, steps, processes: new Map(), called: new Map() };
  for (const key of new Set(steps.map((it) => it.processDefinitionKey)))
    history.processes.set(key, await fix.process(key, processDefinitionId));
  if (!steps.some((it) => it.elementType === "CALL_ACTIVITY")) return history;
  const filter = { parentProcessInstanceKey: processInstanceKey };
  for (const child of await findAll("process-instances", filter, { max: STEPS_MAX })) {
    const called = await loadHistory(child, fix, budget);
    if (called === tooLong) return tooLong;
    if (typeof called !== "string")
      history.called.set(child.parentElementInstanceKey ?? "", called);
  }
  return history;
}
