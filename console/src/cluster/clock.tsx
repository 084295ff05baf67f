/** A banner for every page while the virtual clock is pinned or moved. */
import { useMutation, useQuery, useQueryClient } from "@tanstack/preact-query";
import { useAccess } from "../access/context.ts";
import { get, post } from "../api/client.ts";
import type { Session } from "../api/schema.ts";
import { fullMoment } from "../format.ts";
import { Icon } from "../parts/icon.tsx";
import { Button } from "../parts/small.tsx";

const POLL_MS = 3_000;

export function ClockBanner() {
  const access = useAccess();
  const client = useQueryClient();
  const { data: clock } = useQuery({
    queryKey: ["clock"],
    queryFn: async ({ signal }) =>
      (await get<Session>("/console/api/session", signal)).clock ?? null,
    enabled: access.session.virtualTime,
    refetchInterval: POLL_MS,
  });
  const reset = useMutation({
    mutationFn: () => post("/v2/clock/reset"),
    onSuccess: () => client.invalidateQueries({ queryKey: ["clock"] }),
  });
  if (!clock) return null;
  const now = <b>{fullMoment(clock.now)}</b>;
  return (
    <p class="lost clock" role="status">
      <Icon name="waiting" />{" "}
      {clock.isPinned ? (
        <>The server's clock is pinned at {now}. Timers and timeouts wait until it moves.</>
      ) : (
        <>The server's clock was moved, and shows {now}.</>
      )}{" "}
      {access.can("SYSTEM:UPDATE") && (
        <Button disabled={reset.isPending} onClick={() => reset.mutate()}>
          Return to real time
        </Button>
      )}{" "}
      {reset.error?.message}
    </p>
  );
}
