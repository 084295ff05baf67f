/** The list of instances: what is shown stands in the address. */

import { useMutation, useQueryClient } from "@tanstack/preact-query";
import { useMemo, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { change, usePlace } from "../address.ts";
import {
  spansTenants,
  useElementCounts,
  useModel,
  useVersionCounts,
  useVersions,
} from "../api/ask.ts";
import { useLive } from "../api/live.ts";
import { refresh } from "../api/slow.ts";
import { Diagram } from "../diagram/diagram.tsx";
import { count } from "../format.ts";
import { ACTIONS, type Action, isOffered } from "../operations/actions.ts";
import { PlanDialog } from "../operations/plan.tsx";
import { Csv } from "../parts/csv.tsx";
import { Total } from "../parts/list.tsx";
import { Button, Failed, Loading } from "../parts/small.tsx";
import { useUnmountSignal } from "../parts/unmount.ts";
import { Choice } from "./choice.tsx";
import { apiFilter, apiSort, type Filter, faults, readFilter } from "./filter.ts";
import { Filters } from "./filters.tsx";
import { allKeys, PLAN_MAX, useInstances } from "./list.ts";
import { Rows } from "./rows.tsx";
import { Saved } from "./saving.tsx";
import { readShown } from "./shown.ts";
import "./instances.css";

/** Pages up to which a list is asked for anew when something changes: one that was scrolled far is read, not watched. */
const WATCHED_PAGES_MAX = 3;

const isShort = ({ state }: { state: { data?: unknown } }): boolean => {
  const { pages } = (state.data ?? {}) as { pages?: unknown[] };
  return pages === undefined || pages.length <= WATCHED_PAGES_MAX;
};

export function InstancesPage() {
  const { query } = usePlace();
  const text = query.toString();
  const filter = useMemo(() => readFilter(query), [text]);
  const shown = useMemo(() => readShown(query), [text]);
  const problems = faults(filter);
  const found = useInstances(filter, problems.length === 0);
  const definition = useShownDefinition(filter);
  const model = useModel(definition, filter.process);
  const client = useQueryClient();
  const versions = useVersions(filter.process, filter.tenant || undefined).data;
  useLive(versions ? { definitions: versions.map((it) => it.processDefinitionKey) } : {}, () =>
    refresh(client, ["changing"], isShort),
  );
  // The list of the filter before stays briefly while the next one loads, but not under a wrong one.
  const total = problems.length === 0 ? found.data?.pages[0]?.page : undefined;
  return (
    <>
      <div class="row">
        <h1>Instances</h1>
        <span class="end" />
        <Saved text={text} />
        <Choice shown={shown} />
        {problems.length === 0 && (
          <Csv list="process-instances" search={searchOf(filter)} variables={shown.variables} />
        )}
      </div>
      <Filters filter={filter} elementName={(id) => model.data?.elements.get(id)?.name ?? id} />
      {problems.map((problem) => (
        <Failed key={problem} error={new Error(problem)} />
      ))}
      <Failed error={found.error} />
      {spansTenants(versions) && (
        <p class="quiet">Several tenants have this process. Choose one to see its diagram.</p>
      )}
      {definition && model.data && problems.length === 0 && (
        <Standing definition={definition} filter={filter} xml={model.data.xml} />
      )}
      {found.isPending && problems.length === 0 && !found.error && <Loading />}
      {total && (
        <Selection
          key={text}
          filter={filter}
          total={total.totalItems}
          hasMore={total.hasMoreTotalItems ?? false}
        >
          {(selected, onSelect) => (
            <Rows
              found={found}
              filter={filter}
              shown={shown}
              selected={selected}
              onSelect={onSelect}
            />
          )}
        </Selection>
      )}
    </>
  );
}

/** The definition whose diagram is shown: the version of the filter, else the newest with something running. */
function useShownDefinition({ process, tenant, version }: Filter): string | undefined {
  const versions = useVersions(process, tenant || undefined).data;
  const counts = useVersionCounts(process, tenant || undefined).data;
  if (!versions || spansTenants(versions)) return undefined;
  if (version) return versions?.find((it) => String(it.version) === version)?.processDefinitionKey;
  const running = counts?.toSorted(
    (one, other) => other.processDefinitionVersion - one.processDefinitionVersion,
  )[0];
  return running?.processDefinitionKey ?? versions?.[0]?.processDefinitionKey;
}

function Standing({
  definition,
  filter,
  xml,
}: {
  definition: string;
  filter: Filter;
  xml: string;
}) {
  // The definition implies tenant, process and version. Without the element, the other elements keep their badges.
  const counts = useElementCounts(
    definition,
    apiFilter({ ...filter, tenant: "", process: "", version: "", element: "" }),
  );
  const version = useVersions(filter.process, filter.tenant || undefined).data?.find(
    (it) => it.processDefinitionKey === definition,
  )?.version;
  const badges = useMemo(
    () =>
      new Map(
        (counts.data ?? []).map((it) => [
          it.elementId,
          { active: it.active, incidents: it.incidents },
        ]),
      ),
    [counts.data],
  );
  return (
    <details class="sheet" open>
      <summary>Active elements in version {version}</summary>
      <Failed error={counts.error} />
      <Diagram
        xml={xml}
        process={filter.process}
        label={`Diagram of ${filter.process}; the list below names the active elements of each instance`}
        badges={badges}
        selected={filter.element || undefined}
        onSelect={(element) =>
          change({ element: element === filter.element ? "" : element }, "push")
        }
      />
    </details>
  );
}

interface SelectionProps {
  filter: Filter;
  total: number;
  hasMore: boolean;
  children: (
    selected: ReadonlySet<string>,
    onSelect: ((keys: ReadonlySet<string>) => void) | undefined,
  ) => preact.ComponentChildren;
}

/** What is selected, and what can be done with it. */
function Selection({ filter, total, hasMore, children }: SelectionProps) {
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set());
  const [plan, setPlan] = useState<Action>();
  const signal = useUnmountSignal();
  const access = useAccess();
  const actionsFor = (instances: number) =>
    Object.values(ACTIONS).filter((it) => isOffered(access, it, filter.process, instances));
  const selectAll = useMutation({
    mutationFn: () => allKeys(searchOf(filter), PLAN_MAX, signal),
    onSuccess: (keys) => setSelected(new Set(keys)),
  });
  return (
    <>
      <div class="row selection" role="status">
        <Total page={{ totalItems: total, hasMoreTotalItems: hasMore }} />
        {selected.size > 0 && <span>· {count(selected.size)} selected</span>}
        {selected.size === PLAN_MAX && (
          <span class="warned">This is the limit of one selection; more may match.</span>
        )}
        {total > 0 && selected.size < total && actionsFor(total).length > 0 && (
          <Button disabled={selectAll.isPending} onClick={() => selectAll.mutate()}>
            Select all {hasMore ? "" : count(total)}
          </Button>
        )}
        {selectAll.isPending && <span>Selecting…</span>}
        {selected.size > 0 && (
          <>
            <Button onClick={() => setSelected(new Set())}>Clear selection</Button>
            <span class="end" />
            {actionsFor(selected.size).length === 0 && (
              <span class="quiet">A batch operation needs the permission CREATE on BATCH.</span>
            )}
            {actionsFor(selected.size).map((action) => (
              <Button
                key={action.id}
                class={action.danger ? "danger" : ""}
                onClick={() => setPlan(action)}
              >
                {action.title}
                {action.danger && " instances"}
              </Button>
            ))}
          </>
        )}
      </div>
      <Failed error={selectAll.error} />
      {children(selected, actionsFor(1).length > 0 ? setSelected : undefined)}
      {plan && (
        <PlanDialog
          action={plan}
          keys={[...selected]}
          cause={filter.cause}
          onClose={() => setPlan(undefined)}
        />
      )}
    </>
  );
}

const searchOf = (filter: Filter) => ({
  filter: apiFilter(filter),
  sort: apiSort(filter.sort),
});
