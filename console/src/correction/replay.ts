/**
 * Replays a trace beside a run on the fixed model. Scripts, decisions, mappings and conditions are evaluated for both,
 * and must reproduce the recorded result. Every other step that meets a differing value is a use.
 */
import { children } from "../json.ts";
import { behaviorOf, counterpart, isSplit, type Node } from "./definition.ts";
import { Evaluator, Undetermined, Volatile } from "./evaluate.ts";
import type { Fix } from "./fix.ts";
import { delivered, propagate, targetsOf } from "./results.ts";
import { type Change, Runs } from "./runs.ts";
import { type Assignment, differing, isEqual, mentions, type Scopes } from "./scopes.ts";
import type { Place, Trace, Transition, Visit } from "./trace.ts";
import { DEFERRED, type Use, Uses } from "./uses.ts";

export interface Replayed {
  trace: Trace;
  runs: Runs;
  uses: Use[];
  /** The element instances that may have used an old value, also if an earlier correction has kept them. */
  dependents: Visit[];
  /** The active elements whose jobs get the fixed values, unless a worker takes them first. */
  waiting: Visit[];
  /** The results of the fixed element in the first pass in which they differ. */
  results: Change[];
  /** Why the user has to select the instance. */
  caveats: string[];
}

/** The fixed element gives no usable result. */
class Failure extends Undetermined {}

export const replay = (trace: Trace, fix: Fix): Promise<Replayed> => new Replay(fix).run(trace);

class Replay {
  private readonly runs = new Runs();
  private readonly uses = new Uses(this.runs);
  private readonly evaluator: Evaluator;
  private results: Change[] = [];
  private caveats = new Set<string>();
  /** The fixed items of output collections, by body and index. */
  private readonly items = new Map<Visit, Map<number, string>>();

  constructor(private readonly fix: Fix) {
    this.evaluator = new Evaluator(fix.decisionXml);
  }

  async run(trace: Trace): Promise<Replayed> {
    const { runs, uses, fix } = this;
    for (const event of trace.events) {
      if (event.type === "write") {
        if (event.isManual && runs.differs(event.write)) {
          uses.editing(event.write);
          runs.edit(event.write);
        } else runs.setBoth([event.write], event.by);
      } else if (event.type === "rewind") this.rewind(event.visits);
      else if (event.type === "terminate") uses.ended(event.visit, []);
      else await this.transition(event);
      runs.at += 1;
    }
    const active = trace.visits.filter((it) => it.state === "active");
    for (const visit of active) {
      if (this.items.has(visit)) uses.add(visit, "path", "has collected old results");
      const isChanged = behaviorOf(visit.node) !== behaviorOf(this.fixedNode(visit));
      await uses.active(visit, isChanged || (fix.isSubject(visit) && fix.decision !== undefined));
    }
    const isSettled = active.every((it) => runs.differingIn(it).length === 0);
    const isAccepted = ({ kind, at }: Use) =>
      isSettled && at < runs.correctedAt && (kind === "visible" || kind === "result");
    for (const { name } of runs.edits)
      this.caveats.add(`${name} was changed by hand or by a correction`);
    return {
      trace,
      runs,
      uses: uses.all.filter((it) => !isAccepted(it)),
      dependents: [...uses.all.map((it) => it.visit), ...(await uses.taken())],
      waiting: uses.waiting,
      results: this.results,
      caveats: [...this.caveats],
    };
  }

  /** The element as the fixed run has it. */
  private fixedNode(place: Place): Node {
    const { node, target } = this.fix;
    const isReplaced = this.fix.isSubject(place) && counterpart(place.node, place.process, target);
    return isReplaced === node ? node : place.node;
  }

  private rewind(visits: ReadonlySet<Visit>): void {
    this.runs.rewind(visits);
    this.uses.all = this.uses.all.filter((it) => !visits.has(it.visit));
    if (![...visits].some((it) => this.fix.isSubject(it.origin))) return;
    this.results = [];
    this.caveats = new Set(["it has run again before"]);
  }

  private async transition(event: Transition): Promise<void> {
    const { runs, uses } = this;
    const known = runs.log.length;
    try {
      await (event.type === "enter" ? this.enter(event) : this.exit(event));
    } catch (error) {
      if (!(error instanceof Undetermined)) throw error;
      uses.add(event.visit, error instanceof Failure ? "failure" : "unknown", error.message);
      if (runs.log.length === known) runs.setBoth(event.writes, event.visit);
    }
    const names = runs.log.slice(known).flatMap((it) => (runs.differs(it) ? it.name : []));
    if (names.length > 0) uses.wrote(event, names);
  }

  /** Computes something for both runs. A null that only the fixed one warns of is no result. */
  private async both<T>(event: Transition, compute: (node: Node, scopes: Scopes) => Promise<T>) {
    const { warnings } = this.evaluator;
    warnings.length = 0;
    const before = await compute(event.node, this.runs.actual);
    const known = warnings.splice(0);
    try {
      const after = await compute(this.fixedNode(event), this.runs.fixed);
      const warning = warnings.find((it) => !known.includes(it));
      if (warning) throw new Undetermined(`would give null: ${warning}`);
      return [before, after] as const;
    } catch (error) {
      const isFailure = error instanceof Undetermined && !(error instanceof Volatile);
      throw isFailure && this.fix.isSubject(event) ? new Failure(error.message) : error;
    }
  }

  private commit(event: Transition, before: Assignment[], after: Assignment[]): void {
    this.noteResults(event, this.runs.commit(event.visit, event.writes, before, after));
  }

  private noteResults(event: Transition, results: Change[]): void {
    if (this.results.length === 0 && this.fix.isSubject(event)) this.results = results;
  }

  private async enter(event: Transition): Promise<void> {
    const { visit, node, writes } = event;
    const next = this.fixedNode(event);
    if (this.fix.isSubject(event) && visit.loop !== "iteration") this.checkSubject(event, next);
    if (node.kind === "Process") this.inherit(visit);
    const isChanged = JSON.stringify(node.inputs) !== JSON.stringify(next.inputs);
    const sources = node.inputs.map((it) => it.source);
    if (visit.loop !== "body" && (isChanged || this.runs.reads(visit, sources))) {
      const computed = await this.both(event, async ({ inputs }, scopes) => {
        const mapped = await this.evaluator.map(inputs, scopes.visible(visit));
        return [...mapped].map(([name, value]): Assignment => ({ scope: visit, name, value }));
      });
      this.commit(event, ...computed);
    } else {
      this.runs.setBoth(writes, visit);
    }
    this.uses.entered(visit);
    await this.checkSettings(event, next);
  }

  /** Compares what the element has evaluated besides its mappings: timers, correlation keys, assignees and so on. */
  private async checkSettings(event: Transition, next: Node): Promise<void> {
    const { visit, node } = event;
    for (const path of new Set([...node.settings.keys(), ...next.settings.keys()])) {
      // The loop and the boundary events belong to the body.
      const isOwn = !visit.loop || (visit.loop === "body") === !path.startsWith("0/extension");
      const [old, fixed] = [node.settings.get(path), next.settings.get(path)];
      if (!isOwn || (old === fixed && !this.runs.reads(visit, [old]))) continue;
      if (DEFERRED.test(path) && old === fixed) continue;
      const [before, after] = DEFERRED.test(path)
        ? [JSON.stringify(old), JSON.stringify(fixed)]
        : await this.both(event, ({ settings }, scopes) =>
            this.evaluator.feel(settings.get(path) ?? "", scopes.visible(visit)),
          );
      if (isEqual(before, after)) continue;
      const name = path.replace(/.*@/, "").replace("body", "expression");
      this.noteResults(event, [{ name, before, after }]);
      this.uses.add(visit, "path", `would have another ${name}`);
    }
  }

  /** Reports what comparing values cannot decide. */
  private checkSubject({ visit, process, node }: Transition, next: Node): void {
    const { fix } = this;
    const isChanged = behaviorOf(node) !== behaviorOf(next);
    const isFixed = fix.subject.version < fix.definition.version && process === fix.target;
    if (isChanged && !fix.isFaulty(node))
      this.caveats.add(`it ran another version of "${node.name}" than the faulty one`);
    if (next !== fix.node)
      this.uses.add(visit, "unknown", `is now replaced or preceded by "${fix.node.name}"`);
    else if ((node.effect || node.kind.endsWith("SubProcess")) && !isChanged && !isFixed)
      this.uses.add(visit, "unknown", "is unchanged, and its result cannot be computed");
  }

  /** A called process starts with copies of the caller's variables. */
  private inherit(root: Visit): void {
    const call = root.parent;
    if (!call) return;
    const passed = (node: Node, scopes: Scopes) =>
      node.call?.passesAll ? scopes.visible(call) : scopes.local(call);
    const fixed = passed(this.fixedNode(call), this.runs.fixed);
    for (const name of differing(passed(call.origin.node, this.runs.actual), fixed))
      this.runs.setFixed({ scope: root, name, value: fixed.get(name) }, root);
  }

  private async exit(event: Transition): Promise<void> {
    const { visit, node, writes } = event;
    if (visit.loop === "body") return this.exitBody(event);
    this.uses.ended(visit, writes);
    if (isSplit(node)) return this.checkSplit(event);
    const next = this.fixedNode(event);
    const result = delivered(visit, node, writes, this.runs.actual);
    const sources = [
      node.logic?.source,
      ...node.outputs.flatMap((it) => [it.source, `=${it.target}`]),
    ];
    const isAffected =
      JSON.stringify([node.logic, node.outputs]) !== JSON.stringify([next.logic, next.outputs]) ||
      this.runs.reads(visit, sources) ||
      differing(result, delivered(visit, next, writes, this.runs.fixed)).length > 0 ||
      (node.logic?.kind === "decision" && (await this.isDecisionAffected(event)));
    if (isAffected) {
      const computed = await this.both(event, async (it, scopes) => {
        const own = await this.compute(event, it, scopes);
        const result = own ?? delivered(visit, it, writes, scopes);
        return propagate(visit, it, result, scopes, this.evaluator);
      });
      this.commit(event, ...computed);
    } else {
      this.runs.setBoth(writes, visit);
      for (const it of targetsOf(visit, result, this.runs.actual))
        this.runs.setFixed({ ...it, value: this.runs.actual.local(it.scope).get(it.name) }, visit);
    }
    if (visit.loop === "iteration") await this.collect(event);
  }

  private async isDecisionAffected(event: Transition): Promise<boolean> {
    const isSubject = this.fix.isSubject(event);
    const names = this.runs.differingFrom(event.visit);
    if (!isSubject && names.length === 0) return false;
    const ran = await this.evaluator.evaluationOf(event.visit.key);
    const { decision, decisionXml } = this.fix;

    if (isSubject && ran.decisionDefinitionKey !== decision?.decisionDefinitionKey) return true;
    // An imported file may read any variable.
    const xml = await decisionXml(ran.decisionDefinitionKey);
    return names.some((name) => mentions(xml, name) || /<(\w+:)?import\s/.test(xml));
  }

  /** The result of a script or decision. */
  private async compute(event: Transition, { logic }: Node, scopes: Scopes) {
    if (!logic) return undefined;
    const [variables, { visit }] = [scopes.visible(event.visit), event];
    const result = (value: string) => new Map([[logic.resultVariable, value]]);
    if (logic.kind === "script") return result(await this.evaluator.feel(logic.source, variables));
    const ran = await this.evaluator.evaluationOf(visit.key);
    const isFixed = scopes === this.runs.fixed && this.fixedNode(event) === this.fix.node;
    const latest = isFixed ? this.fix.decision : undefined;
    if (isFixed && !latest) throw new Volatile("calls a decision that was not found");
    if (latest && latest.decisionDefinitionKey !== ran.decisionDefinitionKey) {
      const isSame = latest.decisionDefinitionId === ran.decisionDefinitionId;
      if (isSame && ran.decisionDefinitionVersion < latest.faultySince)
        this.caveats.add("it ran an older version of the decision than the faulty one");
      if (this.fix.node.isPinned)
        this.caveats.add("its decision is bound, and may not be the latest version");
    }
    const { decisionDefinitionKey: key, decisionDefinitionId: id } = latest ?? ran;
    return result(await this.evaluator.decide(key, id, ran.evaluationDate, variables));
  }

  private async checkSplit(event: Transition): Promise<void> {
    const { visit, node, process } = event;
    const next = this.fixedNode(event);
    const conditions = node.flows.map((it) => it.condition);
    if (behaviorOf(node) === behaviorOf(next) && !this.runs.reads(visit, conditions)) return;
    const [before, after] = await this.both(event, async (it, scopes) => {
      const { nodes } = it === node ? process : this.fix.target;
      const ids = await this.evaluator.split(it, scopes.visible(visit));
      return ids.sort().flatMap((id) => nodes.get(id) ?? []);
    });
    const mapped = before.map((it) =>
      next === node ? it : counterpart(it, process, this.fix.target),
    );
    if (mapped.length === after.length && after.every((it) => mapped.includes(it))) return;
    const names = (all: Node[]) => JSON.stringify(all.map((it) => it.name).join(", "));
    this.noteResults(event, [{ name: "next element", before: names(before), after: names(after) }]);
    this.uses.add(visit, "path", "would take another path");
  }

  /** Computes an iteration's item of the output collection. */
  private async collect(event: Transition): Promise<void> {
    const { visit, node } = event;
    const [body, source] = [visit.parent, node.loop?.outputElement];
    const isChanged = source !== this.fixedNode(event).loop?.outputElement;
    if (body && (isChanged || this.runs.reads(visit, [source]))) {
      const [before, after] = await this.both(event, ({ loop }, scopes) =>
        this.evaluator.feel(loop?.outputElement ?? "=null", scopes.visible(visit)),
      );
      const index = Number(this.runs.actual.local(visit).get("loopCounter")) - 1;
      if (!isEqual(before, after)) {
        this.items.set(body, (this.items.get(body) ?? new Map()).set(index, after));
        this.noteResults(event, [{ name: `output element ${index + 1}`, before, after }]);
      }
    }
    if (body && this.items.has(body)) this.setItems(body, body, node.loop?.outputCollection);
  }

  private setItems(body: Visit, scope: Visit, name = ""): void {
    const recorded = this.runs.actual.local(scope).get(name);
    if (recorded === undefined) return;
    const items = [...children(recorded).values()];
    const value = `[${items.map((it, at) => this.items.get(body)?.get(at) ?? it)}]`;
    this.runs.setFixed({ scope, name, value }, body);
  }

  private exitBody(event: Transition): void {
    const { visit, node, writes } = event;
    const name = node.loop?.outputCollection;
    if (name !== this.fixedNode(event).loop?.outputCollection)
      this.uses.add(visit, "path", "would have another output collection");
    this.runs.setBoth(writes, visit);
    if (name && visit.parent)
      this.setItems(visit, this.runs.actual.owner(visit.parent, name), name);
  }
}
