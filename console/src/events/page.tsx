/** Pending timers and buffered messages of all processes. */
import { useAccess } from "../access/context.ts";
import { lacking, permissionText } from "../access/denial.ts";
import { TenantFilter } from "../access/tenants.tsx";
import { address, usePlace } from "../address.ts";
import { parameter } from "../api/parameters.ts";
import { ProcessField } from "../instances/filters.tsx";
import { enumOptions, FilterBar, SelectFilter, TextFilter, TimeFilter } from "../parts/filter.tsx";
import { Nothing } from "../parts/small.tsx";
import {
  EVENT_TYPES,
  MESSAGE_FILTERS,
  messageSearch,
  messageSort,
  TIMER_FILTERS,
  TIMER_STATES,
  timerSearch,
  timerSort,
} from "./filter.ts";
import { MessageList } from "./messages.tsx";
import { TimerList } from "./timers.tsx";

const SECTIONS = [
  {
    path: "timers",
    title: "Timers",
    permission: "PROCESS_DEFINITION:READ_PROCESS_INSTANCE",
    Page: Timers,
  },
  { path: "messages", title: "Buffered messages", permission: "MESSAGE:READ", Page: Messages },
] as const;

export function EventsPage({ section }: { section?: string }) {
  const access = useAccess();
  const readable = SECTIONS.filter((it) => access.canAny(it.permission));
  const open = section ? SECTIONS.find((it) => it.path === section) : readable[0];
  return (
    <>
      <div class="row">
        <h1>Events</h1>
        <nav class="tabs" aria-label="Events">
          {readable.map((it) => (
            <a
              key={it.path}
              href={address(["events", it.path])}
              aria-current={it === open ? "true" : undefined}
            >
              {it.title}
            </a>
          ))}
        </nav>
      </div>
      {!open ? (
        <Nothing>There is no page here.</Nothing>
      ) : readable.includes(open) ? (
        <open.Page />
      ) : (
        <Nothing>{lacking(permissionText(open.permission))}</Nothing>
      )}
    </>
  );
}

function Timers() {
  const { query } = usePlace();
  return (
    <>
      <FilterBar names={TIMER_FILTERS}>
        <TenantFilter />
        <SelectFilter name="state" title="State" options={enumOptions(Object.keys(TIMER_STATES))} />
        <ProcessField
          value={parameter(query, "process") ?? ""}
          tenant={parameter(query, "tenant") ?? ""}
        />
        <TextFilter name="element" title="Element ID" />
        <SelectFilter name="type" title="Event type" options={enumOptions(EVENT_TYPES)} />
        <TextFilter name="instance" title="Process instance key" size={17} />
        <TimeFilter name="from" title="Due from" />
        <TimeFilter name="to" title="Due before" />
      </FilterBar>
      <TimerList search={timerSearch(query)} sort={timerSort(query)} />
    </>
  );
}

function Messages() {
  const { query } = usePlace();
  return (
    <>
      <FilterBar names={MESSAGE_FILTERS}>
        <TenantFilter />
        <TextFilter name="name" title="Name" placeholder="contains" size={18} />
        <TextFilter name="key" title="Correlation key" placeholder="in any spelling" size={18} />
        <TextFilter name="id" title="Message ID" />
        <TextFilter name="business" title="Business ID" />
        <SelectFilter
          name="correlated"
          title="Correlated"
          options={[
            ["no", "No"],
            ["yes", "Yes"],
          ]}
        />
        <TimeFilter name="from" title="Published from" />
        <TimeFilter name="to" title="Published before" />
      </FilterBar>
      <MessageList search={messageSearch(query)} sort={messageSort(query)} />
    </>
  );
}
