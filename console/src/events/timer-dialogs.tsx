/** Changes the due date of a timer, or fires it. */
import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { PageLink } from "../access/link.tsx";
import { call, post } from "../api/client.ts";
import type { FiredTimer, Timer, UpdatedTimer } from "../api/schema.ts";
import { fromDateInput, fullMoment, offsetName, toDateTimeInput } from "../format.ts";
import { Command, type RowDialogProps } from "./command.tsx";

function Subject({ timer }: { timer: Timer }) {
  const { elementName, processDefinitionId, processInstanceKey, dueDate } = timer;
  const tenant = useAccess().tenantOf(timer);
  return (
    <p>
      <b>{elementName}</b> of <b>{processDefinitionId}</b>
      {tenant && ` in tenant ${tenant}`}
      {processInstanceKey && `, instance ${processInstanceKey},`} is due at {fullMoment(dueDate)}.
    </p>
  );
}

export function ChangeDialog({ row: timer, onClose }: RowDialogProps<Timer>) {
  const [typed, setTyped] = useState(toDateTimeInput(timer.dueDate, "seconds"));
  const dueDate = fromDateInput(typed);
  const send = async () => {
    const body = { dueDate };
    const updated = await call<UpdatedTimer>("PATCH", `/v2/timers/${timer.timerKey}`, { body });
    return `The due date of ${timer.elementName} is now ${fullMoment(updated.dueDate)}.`;
  };
  return (
    <Command title="Change due date" send={send} onClose={onClose}>
      <Subject timer={timer} />
      <label class="field">
        New due date ({offsetName(dueDate || timer.dueDate)})
        <input
          type="datetime-local"
          required
          step={1}
          max="9999-01-01T00:00"
          defaultValue={typed}
          onInput={(event) => setTyped(event.currentTarget.value)}
        />
      </label>
      <p class="quiet">
        With a date in the past, it fires at once.
        {timer.isSuspended && " The instance continues only when it is resumed."}
        {timer.repetitions !== 1 && " Later repetitions keep their schedule."}
      </p>
    </Command>
  );
}

export function FireDialog({ row: timer, onClose }: RowDialogProps<Timer>) {
  const isStart = timer.processInstanceKey === null;
  const send = async () => {
    const fired = await post<FiredTimer>(`/v2/timers/${timer.timerKey}/firing`, {});
    const key = fired.processInstanceKey;
    return (
      <>
        {timer.elementName} has fired {isStart ? "and started" : "in"} instance{" "}
        <PageLink to={["instances", key]}>{key}</PageLink>.
      </>
    );
  };
  return (
    <Command title="Fire now" send={send} onClose={onClose}>
      <Subject timer={timer} />
      <p class="quiet">
        It fires now instead.
        {isStart && " This starts a process instance."}
        {timer.repetitions !== 1 && " Later repetitions keep their schedule."}
      </p>
      {timer.isInterrupting && (
        <p class="told warned">This event interrupts: it terminates the work in its scope.</p>
      )}
    </Command>
  );
}
