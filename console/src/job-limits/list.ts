/** The request for all job limits. */
import { get } from "../api/client.ts";
import type { JobLimit } from "../api/schema.ts";

/** The prefix of all query keys about job limits. */
export const JOB_LIMITS = "job-limits";

export type LimitId = Pick<JobLimit, "jobType" | "tenantId">;

export const isSame = (one: LimitId, other: LimitId): boolean =>
  one.jobType === other.jobType && one.tenantId === other.tenantId;

export const listLimits = async (signal?: AbortSignal): Promise<JobLimit[]> =>
  (await get<{ items: JobLimit[] }>("/v2/job-limits", signal)).items;
