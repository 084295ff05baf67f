/**
 * Random models with a planted fault, random progress, then the correction: every instance ends as one that ran on the
 * fixed model, and none changes unless it is corrected. A plan that is sent twice is applied once.
 * `SKEP_CORRECTION_SEEDS=200` runs more seeds, and `SKEP_CORRECTION_SEED` sets the first.
 */
import { expect, it } from "vitest";
import type { Job, ProcessInstance } from "../src/api/types.ts";
import type { Fix } from "../src/correction/fix.ts";
import { correctAll, correctionServer, examineAll } from "./correction-server.ts";
import { Random } from "./random-form/random.ts";
import { RandomModel, VARIABLES } from "./random-process/model.ts";

const client = correctionServer("*");
const FIRST = Number(process.env.SKEP_CORRECTION_SEED ?? 1);
const COUNT = Number(process.env.SKEP_CORRECTION_SEEDS ?? 8);
const SEEDS = Array.from({ length: COUNT }, (_, it) => FIRST + it);
const INSTANCES = 4;

/** Completes jobs with results that depend on the variables that they see. */
class Worker {
  /** The results of activated jobs, from the variables as they were then. */
  private readonly held = new Map<string, object>();

  constructor(private readonly model: RandomModel) {}

  private async resultOf({ elementId, elementInstanceKey }: Job): Promise<object> {
    const body = {
      expression: this.model.workers.get(elementId ?? ""),
      scopeKey: elementInstanceKey,
    };
    return (await client().request<{ result: object }>("POST", "/v2/expression/evaluation", body))
      .result;
  }

  async hold(type: string): Promise<void> {
    for (const job of await client().activate(type))
      this.held.set(job.jobKey, await this.resultOf(job as unknown as Job));
  }

  async advance(root: string, random: Random, max = Number.POSITIVE_INFINITY): Promise<void> {
    for (let done = 0; done < max; done++) {
      const open = await jobsOf(root, { $in: ["CREATED", "MIGRATED"] });
      if (open.length === 0) return;
      const job = random.pick(open);
      const variables = this.held.get(job.jobKey) ?? (await this.resultOf(job));
      await client().request("POST", `/v2/jobs/${job.jobKey}/completion`, { variables });
    }
  }
}

/** An instance and those that it has called. They all have its business id. */
const treeOf = (businessId: string) =>
  client().search<ProcessInstance>("process-instances", { businessId });

async function jobsOf(businessId: string, state: string | object): Promise<Job[]> {
  const keys = (await treeOf(businessId)).map((it) => it.processInstanceKey);
  return client().search<Job>("jobs", { processInstanceKey: { $in: keys }, state });
}

async function stepsOf(businessId: string): Promise<number[]> {
  const keys = (await treeOf(businessId)).map((it) => it.processInstanceKey);
  return Promise.all(keys.map((key) => client().count(`process-instances/${key}/steps`)));
}

async function outcomeOf(businessId: string) {
  const [root] = await treeOf(businessId);
  const processInstanceKey = root?.processInstanceKey;
  const variables = await client().search("variables", { scopeKey: processInstanceKey });
  const active = await client().search("element-instances", {
    processInstanceKey,
    state: "ACTIVE",
  });
  return {
    // A correction cannot delete a variable.
    variables: Object.fromEntries(
      variables.filter((it) => it.value !== "null").map((it) => [it.name, it.value]),
    ),
    active: active.filter((it) => it.type !== "PROCESS").map((it) => it.elementId),
  };
}

const workOf = async (businessId: string) =>
  (await jobsOf(businessId, "COMPLETED")).map((it) => it.elementId).sort();

/** Gives the instances that needed no correction the fix for their future. */
async function migrateRest({ definition, target }: Fix): Promise<void> {
  const ids = [...target.nodes.values()].flatMap((it) =>
    it.kind === "Process"
      ? []
      : [it.id, ...(it.kind === "ParallelGateway" && it.incoming[1] ? it.incoming : [])],
  );
  const body = {
    targetProcessDefinitionKey: target.key,
    mappingInstructions: ids.map((id) => ({ sourceElementId: id, targetElementId: id })),
  };
  for (const { processInstanceKey } of await client().search("process-instances", {
    processDefinitionId: target.id,
    processDefinitionVersion: { $lt: definition.version },
    state: "ACTIVE",
  }))
    await client().request("POST", `/v2/process-instances/${processInstanceKey}/migration`, body);
}

it.each(SEEDS)("corrected instances equal those of the fixed model: seed %d", async (seed) => {
  const random = new Random(seed);
  const model = new RandomModel(random);
  const worker = new Worker(model);
  const [prefix, twin] = [`s${seed}-`, `t${seed}-`];
  const faulty = model.files(prefix, true);
  await client().deploy({ ...faulty, ...model.files(twin, false) });
  const ids = Array.from({ length: INSTANCES }, (_, at) => `${prefix}${at}`);
  for (const id of ids) {
    const variables = Object.fromEntries(VARIABLES.map((it) => [it, random.below(23)]));
    await client().start(`${prefix}main`, variables, { businessId: id });
    await client().start(`${twin}main`, variables, { businessId: `twin-${id}` });
    await worker.advance(id, random, random.below(8));
    await worker.advance(`twin-${id}`, random);
  }
  if (random.oneIn(4)) await worker.hold(`${prefix}job`);
  const fixed = Object.entries(model.files(prefix, false));
  await client().deploy(Object.fromEntries(fixed.filter(([name, xml]) => xml !== faulty[name])));

  const examine = () => examineAll(prefix + model.fault.process, model.fault.element);
  const steps = await Promise.all(ids.map(stepsOf));
  const first = await examine();
  const repeated = new Set<string | null>();
  const changed = new Set<string | null>();
  for (const policy of ["exclude", "repeat"] as const) {
    const { fix, corrections } = await examine();
    const planned = corrections.filter((it) => typeof it.plans[policy] !== "string");
    expect(planned.flatMap((it) => it.caveats)).toEqual([]);
    for (const { instance } of planned) {
      changed.add(instance.businessId);
      if (policy === "repeat") repeated.add(instance.businessId);
    }
    expect(await correctAll(planned, fix, policy)).toEqual(planned.map(() => null));
    const corrected = await Promise.all(ids.map(stepsOf));
    for (const it of await correctAll(planned, fix, policy)) expect(it).toMatch(/^not changed/);
    expect(await Promise.all(ids.map(stepsOf))).toEqual(corrected);
    for (const [at, id] of ids.entries())
      if (!changed.has(id)) expect(await stepsOf(id), id).toEqual(steps[at]);
  }
  expect((await examine()).corrections.map((it) => it.plans)).toEqual([]);
  for (const { instance, results } of first.corrections)
    expect(results, `the differences of ${instance.businessId}`).not.toEqual([]);

  await migrateRest(first.fix);
  for (const id of ids) {
    await worker.advance(id, random);
    expect(await outcomeOf(id), id).toEqual(await outcomeOf(`twin-${id}`));
    if (!repeated.has(id)) expect(await workOf(id), id).toEqual(await workOf(`twin-${id}`));
  }
});
