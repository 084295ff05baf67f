/** What an instance waits for, in a line. */

import type { ComponentChildren } from "preact";
import { PageLink, UserTaskLink } from "../access/link.tsx";
import type { InstancePage, WaitState } from "../api/types.ts";
import { duration, many, moment } from "../format.ts";
import { LimitNotice } from "../job-limits/notice.tsx";
import type { Model } from "../model/model.ts";
import { USER_TASK_JOB } from "../tasks/job-type.ts";
import { isBlocked } from "./jobs.ts";

const SHOWN = 4;

export function Waits({ page, model }: { page: InstancePage; model: Model | undefined }) {
  const { items, page: found, problem } = page.waitStates;
  if (problem) return <p class="waits warned">The wait states are unknown: {problem}</p>;
  if (items.length === 0) return null;
  const name = ({ elementId }: WaitState) => model?.elements.get(elementId)?.name ?? elementId;
  const seen = new Map<string, { wait: WaitState; count: number }>();
  for (const wait of items) {
    const same = JSON.stringify([
      wait.elementId,
      isBlocked(wait, page),
      { ...wait.details, jobKey: 0, taskKey: 0 },
    ]);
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
          {isBlocked(wait, page) ? (
            <>
              the incident at <b>{name(wait)}</b> to be resolved
            </>
          ) : (
            awaited(wait, name(wait), page)
          )}
          {count > 1 && ` (${count}×)`}
        </span>
      ))}
      {rest > 0 && ` and ${rest} more`}
    </p>
  );
}

export function awaited(
  { details }: WaitState,
  name: string,
  { instance, workers }: InstancePage,
): ComponentChildren {
  switch (details.waitStateType) {
    case "JOB": {
      const type = details.jobType ?? "";
      if (type === USER_TASK_JOB) {
        return (
          <>
            the user task{" "}
            <PageLink to={["tasks", details.jobKey ?? ""]} query={{ kind: "job" }}>
              {name}
            </PageLink>
          </>
        );
      }
      const known = workers[type];
      return (
        <>
          a worker of type <b>{type}</b>
          {known && (
            <span class={known.connected === 0 ? "warned" : "quiet"}>
              {" "}
              ({known.connected} connected
              {known.waiting > 0 && `, ${many(known.waiting, "job waits", "jobs wait")}`})
            </span>
          )}
          <LimitNotice of={{ jobType: type, tenantId: instance.tenantId }} />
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
          the user task{" "}
          <UserTaskLink taskKey={details.taskKey ?? ""} process={instance.processDefinitionId}>
            {name}
          </UserTaskLink>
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
            {details.expression} at the gateway <b>{name}</b>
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
