/** The steps that have met a differing value, and whose reaction to the fixed one cannot be computed. */
import { findAll } from "../api/paging.ts";
import type { Runs } from "./runs.ts";
import { type Assignment, chainOf, mentions } from "./scopes.ts";
import type { Transition, Visit } from "./trace.ts";

export interface Use {
  visit: Visit;
  /**
   * - `visible`: a worker or user could see the value, but the model did not pass it, and nothing came back.
   * - `result`: what a worker or user did may depend on the value.
   * - `path`: the engine would have done something else, so the element must run again.
   * - `unknown`: only running it again can tell.
   * - `failure`: the fixed element gives no usable result.
   */
  kind: "visible" | "result" | "path" | "unknown" | "failure";
  reason: string;
  /** The number of its event. */
  at: number;
}

/** Settings that are evaluated later than the activation, or with more variables. */
export const DEFERRED = /condition|header|listener/i;

/** Incidents that a new value or a retry resolves without the element starting over. */
const OF_JOBS = /^JOB|UNHANDLED|LISTENER/;

export class Uses {
  all: Use[] = [];
  /** The active elements that see a differing variable, and whose jobs no worker holds. */
  readonly waiting: Visit[] = [];
  /** The differing variables that a job could see when it was created. */
  private readonly seen = new Map<Visit, string[]>();
  /** The elements whose jobs were open when a command changed a differing variable. */
  private readonly open = new Set<Visit>();

  constructor(private readonly runs: Runs) {}

  add(visit: Visit, kind: Use["kind"], text: string): void {
    this.all.push({ visit, kind, reason: `"${visit.node.name}" ${text}`, at: this.runs.at });
  }

  entered(visit: Visit): void {
    if (visit.node.actor !== "user") this.seen.set(visit, this.runs.differingFrom(visit));
  }

  /** A command is about to change a differing variable. */
  editing({ scope, name }: Assignment): void {
    const { runs } = this;
    for (const it of this.seen.keys()) {
      const isOpen = it.node.actor === "worker" && it.loop !== "body" && it.end > runs.at;
      if (isOpen && runs.actual.owner(it, name) === scope) this.open.add(it);
    }
  }

  /** Those of them that a worker has taken. The history does not tell whether before or after the command. */
  async taken(): Promise<Visit[]> {
    const taken: Visit[] = [];
    for (const it of this.open) {
      if (it.state === "completed" || (it.state === "active" && (await isHeld(it.key))))
        taken.push(it);
    }
    return taken;
  }

  /** An element has set differing variables. */
  wrote({ visit, process }: Transition, names: readonly string[]): void {
    if (names.some((name) => mentions(process.conditions, name)))
      this.add(visit, "unknown", "sets a variable that a conditional event reads");
    const adHoc = chainOf(visit).findLast((it) => it.node.kind === "AdHocSubProcess");
    if (adHoc) this.add(adHoc, "unknown", "is an ad-hoc sub-process with a differing value");
  }

  /** An element is about to end. */
  ended(visit: Visit, writes: readonly Assignment[]): void {
    const { runs } = this;
    const { node, state, submitted } = visit;
    const deferred = [...node.settings].flatMap(([path, it]) => (DEFERRED.test(path) ? it : []));
    if (state === "completed" && runs.reads(visit, deferred))
      this.add(visit, "unknown", "has a condition, header or listener that reads an old value");
    const locals = runs.differingIn(visit);
    if (/Throw|End/.test(node.kind) && !node.actor && locals.length > 0)
      this.add(visit, "path", `has thrown its event with the old ${locals.join(", ")}`);
    if (node.isReceiver && node.outputs.length === 0 && state === "completed") {
      // The history lacks the variables of a message that have changed nothing.
      const same = runs
        .differingFrom(visit)
        .filter((it) => !writes.some(({ name }) => name === it));
      if (same.length > 0)
        this.add(visit, "result", `may have confirmed the old ${same.join(", ")}`);
    }
    const isOpaque = node.call !== undefined && !visit.called;
    if ((!node.actor && !isOpaque) || visit.loop === "body" || visit.isSuperseded) return;
    const earlier = (visit.start > runs.correctedAt && this.seen.get(visit)) || [];
    const names = [...new Set([...runs.differingFrom(visit), ...earlier])].join(", ");
    if (names === "") return;
    const hasResult = state !== "completed" || writes.length > 0 || (submitted?.size ?? 0) > 0;
    if (hasResult || isOpaque || locals.length > 0)
      this.add(visit, "result", `ran with the old ${names}, and its result may depend on that`);
    else this.add(visit, "visible", `ran with the old ${names}`);
  }

  /** An element is still active. `isFixed` tells whether the fix changes what it does. */
  async active(visit: Visit, isFixed: boolean): Promise<void> {
    const { node, incident, called } = visit;
    const names = this.runs.differingFrom(visit).join(", ");
    if (incident !== undefined) {
      if ((names || isFixed) && !OF_JOBS.test(incident)) this.add(visit, "path", "has an incident");
    } else if (names && visit.loop !== "body") {
      if (node.call && !called)
        this.add(visit, "path", `has passed the old ${names} to a process without history`);
      if (node.actor !== "worker") return;
      if (await isHeld(visit.key))
        this.add(visit, "result", `is at a worker with the old ${names}`);
      else this.waiting.push(visit);
    }
  }
}

/** Whether a worker has activated the job of one of these elements. After a timeout, it can still complete it. */
export async function isHeld(...keys: string[]): Promise<boolean> {
  if (keys.length === 0) return false;
  const filter = { elementInstanceKey: { $in: keys }, endTime: { $exists: false } };
  const open = await findAll("jobs", filter);
  return open.some((it) => it.deadline !== null || it.state === "TIMED_OUT");
}
