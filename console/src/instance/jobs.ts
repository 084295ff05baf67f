/** Job states that the API does not name. */
import type { InstancePage, Job, WaitState } from "../api/types.ts";

/** Whether a worker holds the job. */
export const isActivated = (job: Job): boolean => job.endTime === null && job.deadline !== null;

/** Whether this is a job that cannot continue until its incident is resolved. */
export const isBlocked = ({ details }: WaitState, page: InstancePage): boolean =>
  details.waitStateType === "JOB" &&
  (details.retries === 0 ||
    page.incidents.items.some((it) => it.state === "ACTIVE" && it.jobKey === details.jobKey));
