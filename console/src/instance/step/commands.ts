/** The commands that step through an instance, and what the state says about each of them afterwards. */

import { call, post, Raw } from "../../api/client.ts";
import { findAll, searchAll } from "../../api/paging.ts";
import type { CorrelatedMessage } from "../../api/schema.ts";
import type { Job, WaitState } from "../../api/types.ts";
import { many, moment, words } from "../../format.ts";
import { member } from "../../json.ts";

export const WAIT_STATES = "/v2/element-instances/wait-states/search";

export interface Effect {
  isGood: boolean;
  text: string;
}

/** Reads the current effect of a command that the server has accepted. */
export type ReadEffect = () => Promise<Effect>;

/** A request body with variables as they were typed, so that large numbers stay exact. */
const body = (variables: string, members: string) =>
  new Raw(`{"variables":${variables.trim() || "{}"}${members}}`);

export const readJob = async (jobKey: string | undefined): Promise<Job | undefined> =>
  (await findAll("jobs", { jobKey }))[0];

/** Jobs are addressed by key and never activated, so no other job of the type is touched. */
async function onJob(wait: WaitState, command: string, request: Raw): Promise<ReadEffect> {
  const { jobKey } = wait.details;
  await post(`/v2/jobs/${jobKey}/${command}`, request);
  return async () => {
    const job = await readJob(jobKey);
    if (!job) return { isGood: false, text: `The state of job ${jobKey} is unknown.` };
    const states: Record<string, string> = {
      COMPLETED: "is completed",
      FAILED: `has failed, with ${many(job.retries, "retry", "retries")} left`,
      ERROR_THROWN: `has thrown the error "${job.errorCode}"`,
    };
    const state = states[job.state] ?? `has the state "${words(job.state)}"`;
    return { isGood: true, text: `Job ${jobKey} ${state}.` };
  };
}

export const completeJob = (wait: WaitState, variables: string) =>
  onJob(wait, "completion", body(variables, ""));

export const failJob = (wait: WaitState, variables: string, retries: number, message: string) =>
  onJob(
    wait,
    "failure",
    body(variables, `,"retries":${retries}${member("errorMessage", message)}`),
  );

export const throwError = (wait: WaitState, variables: string, code: string, message: string) =>
  onJob(
    wait,
    "error",
    body(variables, member("errorCode", code) + member("errorMessage", message)),
  );

/** Uses correlation, which does not buffer the message: it cannot surprise a later instance. */
export async function publishMessage(
  wait: WaitState,
  variables: string,
  tenant: string | undefined,
): Promise<ReadEffect> {
  const { messageName: name, correlationKey } = wait.details;
  const members =
    member("name", name) +
    member("correlationKey", correlationKey ?? "") +
    member("tenantId", tenant);
  const { messageKey, processInstanceKey } = await post<CorrelatedMessage>(
    "/v2/messages/correlation",
    body(variables, members),
  );
  return async () => {
    const { items } = await searchAll<{ elementInstanceKey: string | null }>(
      "/v2/correlated-message-subscriptions/search",
      { filter: { messageKey } },
    );
    if (items.some((it) => it.elementInstanceKey === wait.elementInstanceKey))
      return { isGood: true, text: `The message "${name}" was correlated.` };
    const receiver =
      processInstanceKey === wait.processInstanceKey
        ? "another element of this instance"
        : `the instance ${processInstanceKey}`;
    return {
      isGood: false,
      text: `The message "${name}" has not reached this element. It was correlated to ${receiver}.`,
    };
  };
}

export const dueOf = (timer: WaitState): number => new Date(timer.details.dueDate ?? 0).getTime();

/** The pending timers that match a filter, the next one first. */
export async function readTimers(filter: object): Promise<WaitState[]> {
  const items = await findAll("element-instances/wait-states", {
    ...filter,
    waitStateType: "TIMER",
  });
  return items.sort((one, other) => dueOf(one) - dueOf(other));
}

export async function advanceClock(timer: WaitState, name: string): Promise<ReadEffect> {
  const { elementInstanceKey, elementId } = timer;
  const isPending = async () =>
    (await readTimers({ elementInstanceKey, elementId })).some((it) => dueOf(it) === dueOf(timer));
  // The clock has passed a timer that has fired, and pinning it there would move it back.
  if (!(await isPending()))
    throw new Error("This timer is no longer pending. The clock is unchanged.");
  await call("PUT", "/v2/clock", { body: { timestamp: dueOf(timer) } });
  return async () => {
    const isGood = !(await isPending());
    const state = isGood ? "has fired" : "has not fired";
    return {
      isGood,
      text: `The clock was pinned at ${moment(dueOf(timer))}. The timer "${name}" ${state}.`,
    };
  };
}
