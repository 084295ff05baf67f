/** Open incidents on the home page, grouped by cause. */

import { useMutation } from "@tanstack/preact-query";
import { useAccess } from "../access/context.ts";
import { address } from "../address.ts";
import { Empty } from "../cluster/health.tsx";
import { count, many } from "../format.ts";
import { allKeys } from "../instances/list.ts";
import { ACTIONS, isOffered } from "../operations/actions.ts";
import { PlanDialog } from "../operations/plan.tsx";
import { MorePages } from "../parts/more.tsx";
import { Button, Failed, Loading, Nothing, Time } from "../parts/small.tsx";
import { type Cause, useCauses } from "./causes.ts";

/** `failing` counts the instances with an incident, also in a called instance. */
export function Errors({ failing }: { failing: number | undefined }) {
  const readsAll = useAccess().can("PROCESS_DEFINITION:READ_PROCESS_INSTANCE");
  const causes = useCauses();
  const isEmpty = causes.data?.items.length === 0 && !causes.error;
  // The dialog outlives the row of its cause, which goes when the retry succeeds.
  const retry = useMutation({
    mutationFn: (hash: number) => allKeys({ filter: { incidentCauseHashCode: hash } }),
  });
  return (
    <section class="sheet">
      <h2>Incidents by error</h2>
      <Failed error={causes.error ?? retry.error} />
      {causes.isPending && <Loading />}
      <ul class="plain errors">
        {causes.data?.items.map((it) => (
          <Row
            key={it.causeHashCode}
            cause={it}
            isBusy={retry.isPending}
            onRetry={() => retry.mutate(it.causeHashCode)}
          />
        ))}
      </ul>
      {isEmpty && failing === 0 && <Empty what="open incidents" />}
      {isEmpty && Boolean(failing) && !readsAll && (
        <Nothing>
          The incidents are in called processes that you may not read. Ask somebody who may.
        </Nothing>
      )}
      <MorePages list={causes} what="errors" />
      {retry.data && (
        <PlanDialog
          action={ACTIONS.repair}
          keys={retry.data}
          cause={String(retry.variables)}
          onClose={() => retry.reset()}
        />
      )}
    </section>
  );
}

function Row({ cause, isBusy, onRetry }: { cause: Cause; isBusy: boolean; onRetry: () => void }) {
  const access = useAccess();
  const { processDefinitionId: process, activeIncidentsCount: incidents } = cause;
  // The incident of a timer start event has no instance.
  const instances = cause.activeInstancesWithErrorCount;
  const tenant = access.tenantOf(cause);
  const title = cause.errorMessage || "No message";
  const list = address(["instances"], {
    state: "incident",
    process,
    tenant,
    version: String(cause.processDefinitionVersion),
    cause: String(cause.causeHashCode),
  });
  const details = [
    tenant,
    cause.processDefinitionName ?? process,
    cause.elementName,
    `version ${cause.processDefinitionVersion}`,
    instances === 0
      ? "no instance was started"
      : incidents > instances && many(incidents, "incident"),
  ];
  return (
    <li>
      <article>
        <b class="bad">{count(instances || incidents)}</b>
        <div>
          <p class="message">{instances > 0 ? <a href={list}>{title}</a> : title}</p>
          <p class="quiet">
            {details.filter(Boolean).join(" · ")} · since <Time at={cause.firstCreationTime} />
          </p>
        </div>
        {instances > 0 && isOffered(access, ACTIONS.repair, process, instances) && (
          <Button disabled={isBusy} onClick={onRetry}>
            Retry all
          </Button>
        )}
      </article>
    </li>
  );
}
