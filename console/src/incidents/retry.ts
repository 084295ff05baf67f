/**
 * Retries single incidents, and derives each outcome from the state afterwards. A batch operation selects process
 * instances, and would also retry their incidents that were not selected.
 */
import { call, post, Refusal } from "../api/client.ts";
import { findAll, type Rows } from "../api/paging.ts";
import type { Incident, Job } from "../api/types.ts";
import { openIncidents } from "../operations/incidents.ts";

/** Of the six connections that a browser opens to a host, this leaves some for the page. */
const CONCURRENCY = 3;

/** A job without retries gets one, as in a batch operation. */
const RETRIES = 1;

export const isActive = (it: Incident): boolean => it.state === "ACTIVE" || it.state === "PENDING";

/** The incident of a timer start event has no process instance. */
export const hasInstance = (it: Incident): boolean => Number(it.processInstanceKey) > 0;

export interface State {
  /** Active incidents of the same instances, and of the instances that they called. */
  active: readonly Incident[];
  jobs: ReadonlyMap<string, Job>;
  /** The keys of the suspended instances. */
  suspended: ReadonlySet<string>;
}

export async function readState(
  incidents: readonly Incident[],
  signal?: AbortSignal,
): Promise<State> {
  const search = async <L extends keyof Rows>(
    list: L,
    field: string,
    keys: string[],
    more = {},
  ) => {
    if (keys.length === 0) return [];
    const filter = { [field]: { $in: [...new Set(keys)] }, ...more };
    return findAll(list, filter, { signal });
  };
  const instances = incidents.filter(hasInstance).map((it) => it.processInstanceKey);
  const definitions = incidents.flatMap((it) => (hasInstance(it) ? [] : it.processDefinitionKey));
  const jobKeys = incidents.flatMap((it) => it.jobKey ?? []);
  const [ofInstances, ofDefinitions, jobs, suspended] = await Promise.all([
    openIncidents([...new Set(instances)], signal),
    search("incidents", "processDefinitionKey", definitions, { state: "ACTIVE" }),
    search("jobs", "jobKey", jobKeys),
    search("process-instances", "processInstanceKey", instances, {
      state: "SUSPENDED",
    }),
  ]);
  return {
    active: [...ofInstances, ...ofDefinitions.filter((it) => !hasInstance(it))],
    jobs: new Map(jobs.map((it) => [it.jobKey, it])),
    suspended: new Set(suspended.map((it) => it.processInstanceKey)),
  };
}

export interface Attempts {
  /** The keys of the incidents that were active before. */
  known: ReadonlySet<string>;
  /** By incident key: null if the server accepted the retry. Incidents that were not reached are absent. */
  errors: ReadonlyMap<string, Error | null>;
}

/** Stops early when `stop` is aborted, the server is unreachable or the session has ended. */
export async function retryAll(
  incidents: readonly Incident[],
  stop: AbortSignal,
  onProgress: (done: number) => void,
): Promise<Attempts> {
  const before = await readState(incidents);
  const errors = new Map<string, Error | null>();
  const queue = incidents.toReversed();
  const work = async () => {
    for (let it = queue.pop(); it && !stop.aborted; it = queue.pop()) {
      try {
        await retry(it, before.jobs.get(it.jobKey ?? ""));
        errors.set(it.incidentKey, null);
      } catch (error) {
        errors.set(it.incidentKey, error as Error);
        if (!(error instanceof Refusal) || error.status === 401) queue.length = 0;
      }
      onProgress(errors.size);
    }
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, work));
  return { known: new Set(before.active.map((it) => it.incidentKey)), errors };
}

async function retry({ incidentKey }: Incident, job: Job | undefined): Promise<void> {
  if (job && job.retries <= 0)
    await call("PATCH", `/v2/jobs/${job.jobKey}`, { body: { changeset: { retries: RETRIES } } });
  await post(`/v2/incidents/${incidentKey}/resolution`);
}
