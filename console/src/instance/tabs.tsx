/** The details of the selection, or of the whole instance, in tabs. */

import { useAccess } from "../access/context.ts";
import { address, changed } from "../address.ts";
import { isPartial } from "../api/paging.ts";
import type {
  DecisionInstance,
  InstancePage,
  Job,
  MessageSubscription,
  ProcessInstance,
} from "../api/types.ts";
import { PREFIX } from "../base-path.ts";
import { Empty } from "../cluster/health.tsx";
import { words } from "../format.ts";
import { nameOf } from "../model/elements.ts";
import type { Element, Mapping, Model } from "../model/model.ts";
import { Csv } from "../parts/csv.tsx";
import { lazy } from "../parts/lazy.tsx";
import { More } from "../parts/more.tsx";
import { Failed, Pairs, Time } from "../parts/small.tsx";
import { State } from "../parts/state.tsx";
import { type Column, Table, type TableProps } from "../parts/table.tsx";
import { Tabs, useTab } from "../parts/tabs.tsx";
import { isActivated } from "./jobs.ts";
import { BODY, pathText } from "./scopes.ts";
import { NO_SELECTION, type SelectionProps } from "./selection.ts";
import { Variables } from "./variables.tsx";

const Agents = lazy(async () => (await import("../agents/agents.tsx")).Agents);
const InstanceMessages = lazy(
  async () => (await import("../events/instance.tsx")).InstanceMessages,
);
const InstanceTimers = lazy(async () => (await import("../events/instance.tsx")).InstanceTimers);

/** A user who may not read the model sees the tab if a job belongs to the agent connector. */
const hasAgents = (page: InstancePage, model: Model | undefined): boolean =>
  [...(model?.elements.values() ?? [])].some((it) => it.isAgent) ||
  page.jobs.items.some((it) => it.type.startsWith("io.camunda.agenticai:aiagent"));

export function Details({
  page,
  model,
  selection,
  onMore,
}: SelectionProps & { onMore: () => void }) {
  const { element } = selection;
  // The jobs and subscriptions of a multi-instance activity belong to its iterations.
  const key = selection.path?.at(-1)?.element.type === BODY ? undefined : selection.key;
  const at = <T extends { elementId: string | null; elementInstanceKey: string | null }>(
    items: readonly T[],
  ) =>
    items.filter((it) =>
      key ? it.elementInstanceKey === key : !element || it.elementId === element,
    );
  const jobs = at(page.jobs.items);
  const messages = at(page.messageSubscriptions.items);
  const timers = page.waitStates.items.filter((it) => it.details.waitStateType === "TIMER");
  const access = useAccess();
  const isReadable: Partial<Record<string, boolean>> = {
    agents: hasAgents(page, model),
    decisions: access.canAny("DECISION_DEFINITION:READ_DECISION_INSTANCE"),
    model: access.canProcess("READ_PROCESS_DEFINITION", page.instance.processDefinitionId),
  };
  const all = [
    { id: "variables", title: "Variables" },
    { id: "agents", title: "Agents" },
    { id: "jobs", title: "Jobs", count: jobs.length },
    { id: "messages", title: "Messages", count: messages.length },
    { id: "timers", title: "Timers", count: timers.length },
    { id: "decisions", title: "Decisions", count: page.decisions.items.length },
    { id: "called", title: "Called instances", count: page.called.items.length },
    { id: "model", title: element ? "Element" : "Model" },
  ] as const;
  const tabs = all.filter(({ id }) => isReadable[id] ?? true);
  const open = useTab(tabs) ?? "variables";
  const loaded = {
    variables: undefined,
    agents: undefined,
    jobs: page.jobs,
    messages: page.messageSubscriptions,
    timers: undefined,
    decisions: page.decisions,
    called: page.called,
    model: undefined,
  }[open];
  const selected = key ? { elementInstanceKey: key } : { elementId: element };
  const search = listsOf(page.instance.processInstanceKey, selected)[open];
  const parts: Record<(typeof tabs)[number]["id"], () => preact.ComponentChildren> = {
    variables: () => <Variables page={page} model={model} selection={selection} />,
    agents: () => <Agents page={page} model={model} element={element} />,
    jobs: () => (
      <List label="Jobs" rows={jobs} columns={JOBS} keyOf={(it) => it.jobKey} what="jobs" />
    ),
    messages: () => (
      <>
        <List
          label="Messages"
          rows={messages}
          columns={MESSAGES}
          keyOf={(it) => it.messageSubscriptionKey}
          what="message subscriptions"
        />
        {access.canAny("MESSAGE:READ") && (
          <InstanceMessages instance={page.instance} subscriptions={messages} />
        )}
      </>
    ),
    timers: () => <InstanceTimers instance={page.instance} />,
    decisions: () => (
      <List
        label="Decisions"
        rows={page.decisions.items}
        columns={DECISIONS}
        keyOf={(it) => it.decisionEvaluationInstanceKey}
        what="evaluated decisions"
      />
    ),
    called: () => (
      <List
        label="Called instances"
        rows={page.called.items}
        columns={CALLED}
        keyOf={(it) => it.processInstanceKey}
        what="called instances"
      />
    ),
    model: () => <ModelFacts page={page} model={model} selection={selection} />,
  };
  return (
    <section class="sheet details" aria-label="Details">
      <Selected page={page} model={model} selection={selection} />
      <Failed error={selection.error} />
      <div class="row">
        <Tabs label="Details" tabs={tabs} />
        <span class="end" />
        {search && <Csv list={search.list} search={{ filter: search.filter }} />}
      </div>
      {loaded && isPartial(loaded) && (
        <More shown={loaded.items.length} page={loaded.page} what="loaded" onMore={onMore} />
      )}
      {parts[open]()}
    </section>
  );
}

function Selected({ model, selection: { element, key, path } }: SelectionProps) {
  if (!element && !key) return null;
  const missing = key ? `No element instance ${key} in this instance` : "Not reached";
  return (
    <header class="row">
      <h2>{pathText(path ?? [], model) || nameOf(model, element ?? "")}</h2>
      {path?.length === 0 && <span class="quiet">{missing}</span>}
      <a class="end" href={changed(NO_SELECTION)}>
        Clear selection
      </a>
    </header>
  );
}

/** The search behind each part, whose answer can be taken as a file. */
const listsOf = (
  processInstanceKey: string,
  selected: object,
): Partial<Record<string, { list: string; filter: object }>> => ({
  variables: { list: "variables", filter: { processInstanceKey } },
  jobs: { list: "jobs", filter: { processInstanceKey, ...selected } },
  messages: { list: "message-subscriptions", filter: { processInstanceKey, ...selected } },
  decisions: { list: "decision-instances", filter: { processInstanceKey } },
  called: { list: "process-instances", filter: { parentProcessInstanceKey: processInstanceKey } },
});

function List<T>({ what, ...table }: TableProps<T> & { what: string }) {
  return table.rows.length === 0 ? <Empty what={what} /> : <Table {...table} />;
}

const JOBS: readonly Column<Job>[] = [
  { title: "Type", cell: (it) => <span title={it.type}>{it.type}</span> },
  { title: "State", cell: (it) => <State state={isActivated(it) ? "ACTIVATED" : it.state} /> },
  { title: "Element", kind: "narrow", cell: (it) => it.elementId },
  {
    title: "Worker",
    kind: "narrow",
    cell: (it) => it.worker || <span class="quiet">none yet</span>,
  },
  { title: "Retries", kind: "number", cell: (it) => it.retries },
  {
    title: "Error",
    kind: "wide",
    cell: (it) => <span title={it.errorMessage ?? ""}>{it.errorMessage}</span>,
  },
  { title: "Created", kind: "narrow", cell: (it) => <Time at={it.creationTime} /> },
];

const MESSAGES: readonly Column<MessageSubscription>[] = [
  { title: "Message", cell: (it) => it.messageName },
  { title: "Correlation key", cell: (it) => it.correlationKey },
  { title: "State", cell: (it) => words(it.messageSubscriptionState) },
  { title: "Element", kind: "narrow", cell: (it) => it.elementId },
  { title: "Updated", kind: "narrow", cell: (it) => <Time at={it.lastUpdatedDate} /> },
];

const DECISIONS: readonly Column<DecisionInstance>[] = [
  {
    title: "Decision",
    cell: (it) => (
      <a href={address(["decisions", it.decisionEvaluationInstanceKey])}>
        {it.decisionDefinitionName}
      </a>
    ),
  },
  { title: "Version", kind: "number", cell: (it) => it.decisionDefinitionVersion },
  { title: "State", kind: "narrow", cell: (it) => <State state={it.state} /> },
  {
    title: "Result",
    kind: "wide",
    cell: (it) => <span class="value">{it.result || it.evaluationFailure}</span>,
  },
  { title: "Evaluated", kind: "narrow", cell: (it) => <Time at={it.evaluationDate} /> },
];

const CALLED: readonly Column<ProcessInstance>[] = [
  {
    title: "Instance",
    cell: (it) => (
      <a href={address(["instances", it.processInstanceKey])}>
        {it.businessId ?? it.processInstanceKey}
      </a>
    ),
  },
  {
    title: "Process",
    cell: (it) =>
      `${it.processDefinitionName ?? it.processDefinitionId} v${it.processDefinitionVersion}`,
  },
  { title: "State", cell: (it) => <State state={it.state} hasIncident={it.hasIncident} /> },
  { title: "Started", kind: "narrow", cell: (it) => <Time at={it.startDate} /> },
];

function ModelFacts({ page, model, selection: { element } }: SelectionProps) {
  const it = element ? model?.elements.get(element) : undefined;
  const file = `/v2/process-definitions/${page.instance.processDefinitionKey}/xml`;
  return (
    <div class="padded stack">
      {it && <Facts element={it} />}
      {element && model && !it && (
        <p class="quiet">This version of the process has no element "{element}" (any more).</p>
      )}
      <p>
        <a
          href={PREFIX + file}
          download={`${page.instance.processDefinitionId}-${page.instance.processDefinitionVersion}.bpmn`}
        >
          Download the BPMN file
        </a>
      </p>
      {!element && model && (
        <details>
          <summary>XML</summary>
          <pre class="padded">{model.xml}</pre>
        </details>
      )}
    </div>
  );
}

const FACTS = [
  "id",
  "kind",
  "jobType",
  "calls",
  "message",
  "correlationKey",
  "timer",
  "signal",
  "error",
] as const;

function Facts({ element }: { element: Element }) {
  return (
    <>
      <Pairs
        of={FACTS.filter((fact) => element[fact]).map((fact) => [
          words(fact.replace(/([A-Z])/g, " $1")),
          element[fact],
        ])}
        valueClass="value"
      />
      <Mappings title="Inputs" mappings={element.inputs} />
      <Mappings title="Outputs" mappings={element.outputs} />
      <Mappings title="Headers" mappings={element.headers} />
    </>
  );
}

function Mappings({ title, mappings }: { title: string; mappings: readonly Mapping[] }) {
  if (mappings.length === 0) return null;
  return (
    <div>
      <h3>{title}</h3>
      <Pairs of={mappings.map(({ source, target }) => [target, source])} valueClass="value" />
    </div>
  );
}
