/** A list of timers, with their actions. */
import type { Access } from "../access/access.ts";
import { useAccess } from "../access/context.ts";
import { PageLink } from "../access/link.tsx";
import { tenantColumns } from "../access/tenants.tsx";
import type { Search } from "../api/paging.ts";
import type { Timer } from "../api/schema.ts";
import { count, fullMoment, words } from "../format.ts";
import { PagedList } from "../parts/list.tsx";
import { Time } from "../parts/small.tsx";
import { State } from "../parts/state.tsx";
import type { Column } from "../parts/table.tsx";
import { useTimers } from "./api.ts";
import { useRowDialogs } from "./command.tsx";
import { ChangeDialog, FireDialog } from "./timer-dialogs.tsx";

/** A timer of a start event can start an instance, so it needs that permission too. */
const canChange = (access: Access, { processDefinitionId: process, ...timer }: Timer): boolean =>
  timer.incidentKey === null &&
  access.canProcess("UPDATE_PROCESS_INSTANCE", process) &&
  (timer.processInstanceKey !== null || access.canProcess("CREATE_PROCESS_INSTANCE", process));

const stateOf = (timer: Timer): string =>
  timer.incidentKey !== null ? "INCIDENT" : timer.isSuspended ? "SUSPENDED" : "ACTIVE";

const DUE: Column<Timer> = {
  title: "Due",
  cell: ({ dueDate, originalDueDate }) => (
    <>
      <Time at={dueDate} />
      {originalDueDate && (
        <span class="quiet" title={`Originally ${fullMoment(originalDueDate)}`}>
          {" "}
          changed
        </span>
      )}
    </>
  ),
};

const EVENT: readonly Column<Timer>[] = [
  { title: "Event", cell: (it) => <span title={it.timerDefinition}>{it.elementName}</span> },
  { title: "Type", kind: "narrow", cell: (it) => words(it.eventType) },
  {
    title: "Repetitions",
    kind: "narrow",
    cell: (it) => (it.repetitions < 0 ? "unlimited" : count(it.repetitions)),
  },
];

const PLACE: readonly Column<Timer>[] = [
  { title: "State", kind: "narrow", cell: (it) => <State state={stateOf(it)} /> },
  {
    title: "Process",
    kind: "narrow",
    cell: (it) => `${it.processDefinitionId} v${it.processDefinitionVersion}`,
  },
  {
    title: "Instance",
    kind: "stamp",
    cell: ({ processInstanceKey: key }) =>
      key && (
        <PageLink to={["instances", key]} query={{ tab: "timers" }}>
          {key}
        </PageLink>
      ),
  },
];

interface Props {
  search: Search;
  /** The order of a list of all instances' timers; absent on the page of one instance. */
  sort?: string;
}

export function TimerList({ search, sort }: Props) {
  const access = useAccess();
  const list = useTimers(search);
  const { action, outcome, dialog } = useRowDialogs<Timer>();
  const actions = [
    action("Change", ChangeDialog, (it) => canChange(access, it)),
    action("Fire", FireDialog, (it) => canChange(access, it) && !it.isSuspended),
  ];
  const facts =
    sort === undefined
      ? [DUE, ...EVENT]
      : [{ ...DUE, sort: "dueDate" }, ...EVENT, ...PLACE, ...tenantColumns(access)];
  return (
    <>
      {outcome}
      <PagedList
        list={list}
        label="Timers"
        what="timers"
        columns={access.canProcess("UPDATE_PROCESS_INSTANCE") ? [...facts, ...actions] : facts}
        keyOf={(it) => it.timerKey}
        sort={sort ?? ""}
      />
      {dialog}
    </>
  );
}
