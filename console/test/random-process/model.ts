/** Random block-structured processes with one planted fault. Their result does not depend on the order of their jobs. */
import type { Random } from "../random-form/random.ts";

/** The variables that a block may use without racing with a concurrent one. */
interface Access {
  reads: string[];
  writes: string[];
  isConcurrent: boolean;
}

interface Block {
  first: string;
  last: string;
  xml: string;
}

/** A constant in an element, which the faulty model may have wrong. */
interface Site {
  process: string;
  element: string;
  value: number;
}

export const VARIABLES = ["a", "b", "c", "d"];
const DEPTH_MAX = 2;
const NAMESPACES =
  'xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"';

const flow = (from: string, to: string, condition = "") =>
  `<sequenceFlow id="${from}-${to}" sourceRef="${from}" targetRef="${to}">${condition && `<conditionExpression>=${condition}</conditionExpression>`}</sequenceFlow>`;

const element = (tag: string, id: string, extensions = "", content = ""): Block => ({
  first: id,
  last: id,
  xml: `<${tag} id="${id}"><extensionElements>${extensions}</extensionElements>${content}</${tag}>`,
});

const chain = (...blocks: Block[]): Block =>
  blocks.reduce((one, next) => ({
    first: one.first,
    last: next.last,
    xml: one.xml + next.xml + flow(one.last, next.first),
  }));

const script = (id: string, variable: string, expression: string) =>
  element(
    "scriptTask",
    id,
    `<zeebe:script expression="=${expression}" resultVariable="${variable}"/>`,
  );

const mapping = (tag: string, source: string, target: string) =>
  `<zeebe:${tag} source="=${source}" target="${target}"/>`;
const io = (...mappings: string[]) => `<zeebe:ioMapping>${mappings.join("")}</zeebe:ioMapping>`;

export class RandomModel {
  /** By element id: the FEEL context that its worker returns. */
  readonly workers = new Map<string, string>();
  readonly fault: Site;
  private readonly templates = new Map<string, string>();
  private readonly sites: Site[] = [];
  private readonly error: number;
  private ids = 0;

  constructor(private readonly random: Random) {
    // The user task keeps the instance active.
    this.process("main", 0, [element("userTask", "hold", "<zeebe:userTask/>")]);
    // Each process is equally likely, so that faults in called ones are common.
    const process = random.pick([...new Set(this.sites.map((it) => it.process))]);
    this.fault = random.pick(this.sites.filter((it) => it.process === process));
    this.error = 1 + random.below(6);
  }

  /** The ids of processes, decisions and job types start with `prefix`. */
  files(prefix: string, isFaulty: boolean): Record<string, string> {
    const constant = (_: string, at: string) => {
      const site = this.sites[Number(at)];
      return String(Number(site?.value) + (isFaulty && site === this.fault ? this.error : 0));
    };
    return Object.fromEntries(
      [...this.templates].map(([name, xml]) => [
        `${prefix}${name}`,
        xml.replaceAll("@@", prefix).replace(/#(\d+)#/g, constant),
      ]),
    );
  }

  private process(id: string, depth: number, end: Block[] = []): void {
    const access = { reads: VARIABLES, writes: VARIABLES, isConcurrent: false };
    const first = this.id();
    const body = chain(
      element("startEvent", this.id()),
      script(first, this.random.pick(VARIABLES), this.formula(id, first, access)),
      this.sequence(id, access, depth, depth === 0 ? 5 : 2),
      ...end,
    );
    this.templates.set(
      `${id}.bpmn`,
      `<definitions ${NAMESPACES} id="file" targetNamespace="urn:test"><process id="@@${id}" isExecutable="true">${body.xml}</process></definitions>`,
    );
  }

  private id(): string {
    return `e${++this.ids}`;
  }

  private constant(process: string, element: string): string {
    return `#${this.sites.push({ process, element, value: this.random.below(12) }) - 1}#`;
  }

  /** Some formulas ignore their constant for some inputs, so a fault spares some instances. */
  private formula(process: string, id: string, { reads }: Access): string {
    const [x, y, k] = [
      this.random.pick(reads),
      this.random.pick(reads),
      this.constant(process, id),
    ];
    return this.random.oneIn(2)
      ? `modulo(${x} + ${y} + ${k}, 23)`
      : `if ${x} > 11 then modulo(${y} + ${k}, 23) else ${y}`;
  }

  private sequence(process: string, access: Access, depth: number, max = 2): Block {
    const length = 1 + this.random.below(max);
    return chain(...Array.from({ length }, () => this.block(process, access, depth)));
  }

  private block(process: string, access: Access, depth: number): Block {
    const { random } = this;
    const id = this.id();
    const [read, written] = [random.pick(access.reads), random.pick(access.writes)];
    const formula = (...more: string[]) =>
      this.formula(process, id, { ...access, reads: [...access.reads, ...more] });
    const inner = (changes: Partial<Access> = {}) =>
      this.sequence(process, { ...access, ...changes }, depth + 1);
    const scope = (body: Block) => chain(element("startEvent", this.id()), body).xml;
    const job = (result: string, mappings = "") => {
      this.workers.set(id, result);
      return element("serviceTask", id, `<zeebe:taskDefinition type="@@job"/>${mappings}`);
    };
    const leaves = [
      () => script(id, written, formula()),
      () => script(id, access.isConcurrent ? written : `new${id}`, formula()),
      () => job("{}"),
      () => job("{}"),
      () => job(`{${written}: modulo(${read} * 3 + 1, 23)}`),
      () =>
        job(
          "{out: modulo(given * 2, 23)}",
          io(mapping("input", formula(), "given"), mapping("output", formula("out"), written)),
        ),
      () => this.decision(process, id, read, written),
    ];
    const composites = [
      () => {
        const [yes, no, join] = [inner(), inner(), this.id()];
        const tag = random.pick(["exclusiveGateway", "inclusiveGateway"]);
        const xml = [
          `<${tag} id="${id}" default="${id}-${no.first}"/><${tag} id="${join}"/>`,
          flow(id, yes.first, `${read} > 4 + ${this.constant(process, id)}`),
          flow(id, no.first),
          ...[yes, no].map((it) => it.xml + flow(it.last, join)),
        ];
        return { first: id, last: join, xml: xml.join("") };
      },
      () => {
        const own = (side: number) => access.writes.filter((_, at) => at % 2 === side);
        if (own(1).length === 0) return inner();
        const shared = access.reads.filter((it) => !access.writes.includes(it));
        const join = this.id();
        const branches = [own(0), own(1)]
          .map((writes) => inner({ writes, reads: [...shared, ...writes], isConcurrent: true }))
          .map((it) => flow(id, it.first) + it.xml + flow(it.last, join));
        const gateways = `<parallelGateway id="${id}"/><parallelGateway id="${join}"/>`;
        return { first: id, last: join, xml: gateways + branches.join("") };
      },
      () => {
        if (access.isConcurrent) return inner();
        const [counter, again, test, done] = [`n${id}`, this.id(), this.id(), this.id()];
        const pass = chain(
          script(id, counter, "0"),
          element("exclusiveGateway", again),
          inner(),
          script(this.id(), counter, `${counter} + 1`),
        );
        const xml = [
          `${pass.xml}<exclusiveGateway id="${test}" default="${test}-${done}"/><task id="${done}"/>`,
          flow(pass.last, test) + flow(test, again, `3 > ${counter}`) + flow(test, done),
        ];
        return { first: id, last: done, xml: xml.join("") };
      },
      () => {
        const local = `v${id}`;
        const mappings = io(
          mapping("input", formula(), local),
          mapping("output", formula(local), written),
        );
        const body = inner({ reads: [...access.reads, local], writes: [...access.writes, local] });
        return element("subProcess", id, mappings, scope(body));
      },
      () => {
        const [item, list, isSequential] = [`i${id}`, `l${id}`, random.oneIn(2)];
        const writes = isSequential ? [...access.writes, item] : [item];
        const body = inner({ reads: [...access.reads, item], writes, isConcurrent: true });
        const items = `[${random.oneIn(2) ? read : 5}, ${this.constant(process, id)}]`;
        const loop = `<multiInstanceLoopCharacteristics isSequential="${isSequential}"><extensionElements><zeebe:loopCharacteristics inputCollection="=${items}" inputElement="${item}" outputCollection="${list}" outputElement="=${item} + ${this.constant(process, id)}"/></extensionElements></multiInstanceLoopCharacteristics>`;
        const sum = script(this.id(), written, `modulo(sum(${list}), 23)`);
        // The list is local, because concurrent iterations around this block would share it.
        const each = chain(element("subProcess", id, "", loop + scope(body)), sum);
        if (!access.isConcurrent) return each;
        return element("subProcess", this.id(), io(mapping("input", "null", list)), scope(each));
      },
      () => {
        const child = `p${id}`;
        this.process(child, depth + 1);
        const inputs = VARIABLES.map((it) => mapping("input", random.pick(access.reads), it));
        const isMapped = access.isConcurrent || random.oneIn(3);
        const mappings = isMapped ? io(...inputs, mapping("output", "a", written)) : "";
        return element(
          "callActivity",
          id,
          `<zeebe:calledElement processId="@@${child}"/>${mappings}`,
        );
      },
    ];
    return random.pick(depth < DEPTH_MAX && random.oneIn(2) ? composites : leaves)();
  }

  private decision(process: string, id: string, read: string, written: string): Block {
    const rule = (test: string, result: string) =>
      `<rule><inputEntry><text>${test}</text></inputEntry><outputEntry><text>${result}</text></outputEntry></rule>`;
    this.templates.set(
      `${id}.dmn`,
      `<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="@@file${id}" name="${id}" namespace="urn:@@${id}"><decision id="@@${id}" name="${id}"><decisionTable hitPolicy="FIRST"><input><inputExpression><text>${read}</text></inputExpression></input><output name="out"/>${rule("> 11", this.constant(process, id))}${rule("-", "3")}</decisionTable></decision></definitions>`,
    );
    const call = `<zeebe:calledDecision decisionId="@@${id}" resultVariable="${written}"/>`;
    return element("businessRuleTask", id, call);
  }
}
