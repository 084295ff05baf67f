/** Says on other pages that a job type is limited or paused. */
import { useQuery } from "@tanstack/preact-query";
import { useAccess } from "../access/context.ts";
import { address } from "../address.ts";
import { isSame, JOB_LIMITS, type LimitId, listLimits } from "./list.ts";

/** The change stream does not report job limits. */
const POLL_MS = 10_000;

/** Shows nothing if the request fails: the page is complete without it. */
export function LimitNotice({ of }: { of: LimitId }) {
  const access = useAccess();
  const { data } = useQuery({
    queryKey: [JOB_LIMITS, "notice"],
    // A failed query would raise the banner about incomplete data.
    queryFn: ({ signal }) => listLimits(signal).catch(() => null),
    enabled: access.can("SYSTEM:READ_JOB_METRIC", of.jobType),
    refetchInterval: POLL_MS,
  });
  const limit = data?.find((it) => isSame(it, of));
  if (!limit) return null;
  return (
    <>
      {", "}
      <a href={address(["job-limits"], { type: of.jobType, tenant: access.tenantOf(of) })}>
        {limit.paused ? "the job type is paused" : "the job type is limited"}
      </a>
    </>
  );
}
