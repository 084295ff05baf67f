/** What an instance waits for, in a line. */
import type { ComponentChildren } from "preact";
import { address } from "../address.ts";
import type { InstancePage, WaitState } from "../api/types.ts";
import { duration, moment } from "../format.ts";

const SHOWN = 4;

export function Waits({ page }: { page: InstancePage }) {
  const { items, page: found, problem } = page.waitStates;
  if (problem)
    return <p class="waits warned">What it waits for is not known just now: {problem}</p>;
  if (items.length === 0) return null;
  const seen = new Map<string, { wait: WaitState; count: number }>();
  for (const wait of items) {
    const same = JSON.stringify({ ...wait.details, jobKey: 0, taskKey: 0 });
    seen.set(same, { wait, count: (seen.get(same)?.count ?? 0) + 1 });
  }
  const rest =
    found.totalItems - [...seen.values()].slice(0, SHOWN).reduce((sum, it) => sum + it.count, 0);
  return (
    <p class="waits">
      <b>Waits for</b>{" "}
      {[...seen.values()].slice(0, SHOWN).map(({ wait, count }, at) => (
        <span key={wait.elementInstanceKey + at}>
          {at > 0 && "; "}
          {what(wait, page)}
          {count > 1 && ` (${count}×)`}
        </span>
      ))}
      {rest > 0 && ` and ${rest} more`}
    </p>
  );
}

function what({ details, elementId }: WaitState, { workers }: InstancePage): ComponentChildren {
  switch (details.waitStateType) {
    case "JOB": {
      const type = details.jobType ?? "";
      const known = workers[type];
      return (
        <>
          a worker of type <b>{type}</b>
          {known && (
            <span class={known.connected === 0 ? "warned" : "quiet"}>
              {" "}
              ({known.connected} connected,{" "}
              {known.waiting === 1 ? "1 job waits" : `${known.waiting} jobs wait`})
            </span>
          )}
        </>
      );
    }
    case "MESSAGE":
      return (
        <>
          the message <b>{details.messageName}</b>
          {details.correlationKey && (
            <>
              {" "}
              with the key <b>{details.correlationKey}</b>
            </>
          )}
        </>
      );
    case "USER_TASK":
      return (
        <>
          somebody to do <a href={address(["tasks", details.taskKey ?? ""])}>{elementId}</a>
        </>
      );
    case "TIMER":
      return <>{until(details.dueDate)}</>;
    case "SIGNAL":
      return (
        <>
          the signal <b>{details.signalName}</b>
        </>
      );
    case "CONDITION":
      if (details.missingSequenceFlowIds)
        return (
          <>
            {details.expression} at the gateway <b>{elementId}</b>
          </>
        );
      return (
        <>
          the condition <code>{details.expression}</code>
        </>
      );
  }
}

function until(due: string | number | null | undefined): string {
  if (due === null || due === undefined) return "its time";
  const left = new Date(due).getTime() - Date.now();
  return left > 0 ? `${moment(due)}, in ${duration(left)}` : `${moment(due)}, which is due`;
}
