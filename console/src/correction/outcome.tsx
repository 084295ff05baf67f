/** What came of a correction, with the incidents that its instances have now. */
import { useQuery } from "@tanstack/preact-query";
import { findFirst } from "../api/paging.ts";
import { many } from "../format.ts";
import { Failed, InstanceLink } from "../parts/small.tsx";
import type { Correction } from "./examine.ts";
import { Reasons } from "./preview.tsx";
import type { Results } from "./run.ts";

const POLL_MS = 2_000;

interface Props {
  corrections: readonly Correction[];
  results: Results;
}

export function Outcome({ corrections, results }: Props) {
  const instances = corrections.map((it) => it.instance);
  const done = instances.filter((it) => results.get(it.processInstanceKey) === null);
  const failed = instances.flatMap((instance) => {
    const reason = results.get(instance.processInstanceKey);
    return reason ? [{ instance, reason }] : [];
  });
  const filter = {
    processInstanceKey: { $in: done.map((it) => it.processInstanceKey) },
    hasIncident: true,
  };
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
          {done.length === 1 && done[0] ? (
            <InstanceLink of={done[0]} />
          ) : (
            many(done.length, "instance")
          )}{" "}
          corrected.
          {failing > 0 && ` ${many(failing, "has", "have")} an incident now.`}
        </span>
      </p>
      <Failed error={error} />
      <Reasons of={failed} />
    </>
  );
}
