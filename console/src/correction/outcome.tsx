/** What came of a correction: its batch operations, each instance's outcome, and the incidents that they have now. */
import { useQuery } from "@tanstack/preact-query";
import { address } from "../address.ts";
import { findFirst } from "../api/paging.ts";
import { count, many } from "../format.ts";
import { Button, Failed, InstanceLink } from "../parts/small.tsx";
import { keyOf } from "./examine.ts";
import { Reasons } from "./preview.tsx";
import type { Run } from "./use-run.ts";

const POLL_MS = 2_000;

export function Outcome({ run }: { run: Run }) {
  const { candidates, results, canFollow, examine } = run;
  const reached = candidates.corrections.filter((it) => results.has(keyOf(it)));
  const done = reached.filter((it) => results.get(keyOf(it)) === null);
  const failed = reached.flatMap((correction) => {
    const reason = results.get(keyOf(correction));
    return reason ? [{ ...correction, reason }] : [];
  });
  const pending = reached.length - done.length - failed.length;
  const filter = { processInstanceKey: { $in: done.map(keyOf) }, hasIncident: true };
  const { data, error } = useQuery({
    queryKey: ["correction-outcome", filter],
    queryFn: ({ signal }) => findFirst("process-instances", { filter }, 1, signal),
    enabled: done.length > 0,
    refetchInterval: POLL_MS,
    gcTime: 0,
  });
  const failing = data?.page.totalItems ?? 0;
  const isGood = failed.length === 0 && failing === 0;
  return (
    <>
      <p class={isGood ? "told" : "told warned"} role="status">
        <span>
          {canFollow && (
            <>
              {done.length === 1 && done[0] ? (
                <InstanceLink of={done[0].instance} />
              ) : (
                many(done.length, "instance")
              )}{" "}
              corrected.{" "}
            </>
          )}
          {failing > 0 && `${many(failing, "has", "have")} an incident now. `}
          {pending > 0 && `${many(pending, "instance was", "instances were")} sent. `}
          {canFollow ? (
            <OperationLinks keys={run.operations} />
          ) : (
            "Outcomes need the permission READ on BATCH."
          )}
        </span>
      </p>
      <Failed error={error ?? examine.error} />
      <Reasons of={failed} />
      {failed.length > 0 && (
        <div>
          <Button disabled={examine.isPending} onClick={() => examine.mutate(failed)}>
            Examine {count(failed.length)} again
          </Button>
        </div>
      )}
    </>
  );
}

/** They open beside the dialog, which keeps the remaining instances. */
export const OperationLinks = ({ keys }: { keys: readonly string[] }) => (
  <>
    {keys.map((key, at) => (
      <span key={key}>
        {at > 0 && ", "}
        <a href={address(["operations", key])} target="_blank" rel="noreferrer">
          Batch operation{keys.length > 1 && ` ${at + 1}`}
        </a>
      </span>
    ))}
  </>
);
