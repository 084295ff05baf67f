/** Open incidents on the home page: grouped by cause, or by message when there are too many to load. */

import { useMutation, useQuery } from "@tanstack/preact-query";
import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { address, type Query } from "../address.ts";
import { useDefinition, useModel } from "../api/ask.ts";
import { post } from "../api/client.ts";
import { isPartial, searchAll, usePaged } from "../api/paging.ts";
import type { ErrorCount, Found, Incident } from "../api/types.ts";
import { Empty } from "../cluster/health.tsx";
import { count } from "../format.ts";
import { allKeys } from "../instances/list.ts";
import { ACTIONS, isOffered } from "../operations/actions.ts";
import { PlanDialog } from "../operations/plan.tsx";
import { More, MorePages } from "../parts/more.tsx";
import { Failed, Loading, Time } from "../parts/small.tsx";
import { type Group, groupsOf } from "./groups.ts";

const ERRORS_SHOWN = 10;
/** The statistics API groups by the whole message. Up to this many incidents, the browser groups them instead. */
const GROUPED_MAX = 2_000;
/** The filter `errorMessage` also matches longer messages, so the exact one is picked from this many. */
const CANDIDATES = 20;
const SEARCH = "/v2/incidents/search";
const OLDEST_FIRST = [{ field: "creationTime", order: "ASC" }];

type OnRetry = (keys: string[]) => void;

/** Null if there are too many incidents. */
async function readGroups(signal: AbortSignal): Promise<Group[] | null> {
  const search = { filter: { state: "ACTIVE" }, sort: OLDEST_FIRST };
  const loaded = await searchAll<Incident>(SEARCH, search, { signal, max: 100 });
  if (loaded.page.totalItems > GROUPED_MAX) return null;
  const all = await searchAll(SEARCH, search, { signal, loaded, max: GROUPED_MAX });
  return isPartial(all) ? null : groupsOf(all.items);
}

export function Errors() {
  // The dialog outlives the row of its error, which goes when the retry succeeds.
  const [keys, setKeys] = useState<string[]>();
  const [shown, setShown] = useState(ERRORS_SHOWN);
  const { data, error, isPending } = useQuery({
    queryKey: ["changing", "incident-groups"],
    queryFn: ({ signal }) => readGroups(signal),
  });
  return (
    <section class="sheet">
      <h2>Incidents by error</h2>
      <Failed error={error} />
      {isPending && <Loading />}
      {data === null && <ByMessage onRetry={setKeys} />}
      {data && (
        <>
          <ul class="plain errors">
            {data.slice(0, shown).map((it) => (
              <OneCause key={it.key} group={it} onRetry={setKeys} />
            ))}
          </ul>
          {data.length === 0 && !error && <Empty what="open incidents" />}
          <More
            shown={shown}
            page={{ totalItems: data.length }}
            what="errors"
            onMore={() => setShown(shown + ERRORS_SHOWN)}
          />
        </>
      )}
      {keys && (
        <PlanDialog action={ACTIONS.repair} keys={keys} onClose={() => setKeys(undefined)} />
      )}
    </section>
  );
}

function OneCause({ group, onRetry }: { group: Group; onRetry: OnRetry }) {
  const { oldest, instances } = group;
  const access = useAccess();
  const version = useDefinition(oldest.processDefinitionKey, oldest.processDefinitionId).data
    ?.version;
  const filter = {
    process: oldest.processDefinitionId,
    tenant: access.tenantOf(oldest),
    version: version?.toString(),
    element: oldest.elementId,
    error: group.errorHashCode?.toString(),
  };
  return (
    <Row
      title={group.title}
      instances={instances.size}
      filter={filter}
      process={oldest.processDefinitionId}
      oldest={oldest}
      onRetry={() => onRetry([...instances])}
    />
  );
}

function ByMessage({ onRetry }: { onRetry: OnRetry }) {
  const errors = usePaged<ErrorCount>(
    ["changing", "errors"],
    "/v2/incidents/statistics/process-instances-by-error",
    { sort: [{ field: "activeInstancesWithErrorCount", order: "DESC" }] },
    { size: ERRORS_SHOWN },
  );
  const select = useMutation({
    mutationFn: (hash: number) =>
      allKeys({ filter: { incidentErrorHashCode: hash, hasIncident: true } }),
    onSuccess: (keys) => onRetry(keys),
  });
  return (
    <>
      <p class="padded quiet">
        More than {count(GROUPED_MAX)} incidents are open, so they are grouped by their exact
        message.
      </p>
      <Failed error={errors.error ?? select.error} />
      <ul class="plain errors">
        {errors.data?.items.map((it) => (
          <OneMessage
            key={it.errorHashCode}
            error={it}
            onRetry={() => select.mutate(it.errorHashCode)}
          />
        ))}
      </ul>
      <MorePages list={errors} what="errors" />
    </>
  );
}

function OneMessage({ error, onRetry }: { error: ErrorCount; onRetry: () => void }) {
  const filter = { errorMessage: error.errorMessage, state: "ACTIVE" };
  const oldest = useQuery({
    queryKey: ["changing", "first-incident", error.errorHashCode],
    queryFn: ({ signal }) =>
      post<Found<Incident>>(
        SEARCH,
        { filter, sort: OLDEST_FIRST, page: { limit: CANDIDATES } },
        signal,
      ),
  }).data?.items.find((it) => it.errorMessage === error.errorMessage);
  return (
    <Row
      title={error.errorMessage}
      instances={error.activeInstancesWithErrorCount}
      filter={{ error: String(error.errorHashCode) }}
      oldest={oldest}
      onRetry={onRetry}
    />
  );
}

interface RowProps {
  title: string;
  instances: number;
  /** The filter of the instance list that the title links to. */
  filter: Query;
  /** Set if all incidents are of one process. */
  process?: string;
  oldest: Incident | undefined;
  onRetry: () => void;
}

function Row({ title, instances, filter, process, oldest, onRetry }: RowProps) {
  const access = useAccess();
  const elements = useModel(oldest?.processDefinitionKey, oldest?.processDefinitionId).data
    ?.elements;
  const name = (id: string) => elements?.get(id)?.name ?? id;
  return (
    <li>
      <article>
        <b class="bad">{count(instances)}</b>
        <div>
          <p class="message">
            <a href={address(["instances"], { state: "incident", ...filter })}>
              {title || "No message"}
            </a>
          </p>
          {oldest && (
            <p class="quiet">
              {filter.tenant && `${filter.tenant} · `}
              {name(oldest.processDefinitionId)} · {name(oldest.elementId)} · since{" "}
              <Time at={oldest.creationTime} />
            </p>
          )}
        </div>
        {isOffered(access, ACTIONS.repair, process, instances) && (
          <button type="button" onClick={onRetry}>
            Retry all
          </button>
        )}
      </article>
    </li>
  );
}
