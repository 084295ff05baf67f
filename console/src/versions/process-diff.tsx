/** Two versions of a process: both diagrams with their differences, the changed properties, and the migration. */
import { useMutation, useQuery } from "@tanstack/preact-query";
import { useMemo, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { PageLink } from "../access/link.tsx";
import { change, usePlace } from "../address.ts";
import { activeCount, isDeleted, useModel, useVersionCounts } from "../api/ask.ts";
import type { Definition } from "../api/types.ts";
import { Diagram } from "../diagram/diagram.tsx";
import { count, many } from "../format.ts";
import { allKeys, PLAN_MAX } from "../instances/list.ts";
import { ACTIONS, isOffered } from "../operations/actions.ts";
import { PlanDialog } from "../operations/plan.tsx";
import { Button, Failed, LoadingOrFailed, Nothing } from "../parts/small.tsx";
import { FileDiff } from "./file-diff.tsx";
import { type ElementChange, type Kind, processChanges } from "./process-changes.ts";

const KINDS: readonly Kind[] = ["added", "removed", "changed", "moved"];

interface Props {
  from: Definition;
  to: Definition;
}

export function ProcessDiff({ from, to }: Props) {
  const process = from.processDefinitionId;
  const before = useModel(from.processDefinitionKey, process);
  const after = useModel(to.processDefinitionKey, process);
  const [old, next] = [before.data?.xml, after.data?.xml];
  const changes = useQuery({
    queryKey: ["process-changes", from.processDefinitionKey, to.processDefinitionKey],
    queryFn: () => processChanges(old ?? "", next ?? ""),
    enabled: old !== undefined && next !== undefined,
    staleTime: Number.POSITIVE_INFINITY,
  });
  const selected = usePlace().query.get("element") ?? undefined;
  const markers = useMemo(
    () => Object.fromEntries(changes.data?.map((it) => [it.id, `diff-${it.kind}`]) ?? []),
    [changes.data],
  );
  const error = before.error ?? after.error;
  if (old === undefined || next === undefined) return <LoadingOrFailed error={error} />;
  const first = changes.data?.find((it) => it.kind !== "moved" && it.type !== "process")?.id;
  const side = ({ version }: Definition, xml: string) => (
    <section class="sheet">
      <h2>Version {version}</h2>
      <Diagram
        xml={xml}
        process={process}
        label={`Diagram of version ${version}; the changes are listed below`}
        markers={markers}
        selected={selected ?? first}
        onSelect={(element) => change({ element })}
      />
    </section>
  );
  return (
    <>
      <Migration from={from} to={to} />
      <div class="columns">
        {side(from, old)}
        {side(to, next)}
      </div>
      <Failed error={changes.error} />
      {changes.data && <Changes changes={changes.data} selected={selected} from={from} to={to} />}
      <FileDiff before={old} after={next} />
    </>
  );
}

function Changes({
  changes,
  selected,
  from,
  to,
}: Props & { changes: readonly ElementChange[]; selected: string | undefined }) {
  const groups = Map.groupBy(changes, (it) => it.kind);
  const listed = KINDS.flatMap((kind) => (kind === "moved" ? [] : (groups.get(kind) ?? [])));
  return (
    <section class="sheet" aria-label="Changes">
      <header class="row">
        <h2>Changes</h2>
        {KINDS.map((kind) => (
          <span key={kind} class={`diff-kind ${kind}`}>
            {count(groups.get(kind)?.length ?? 0)} {kind}
          </span>
        ))}
      </header>
      {listed.length === 0 && <Nothing>No element is added, removed or changed.</Nothing>}
      {listed.map(({ id, kind, label, type, properties }) => (
        <details key={id} class="element-change" open={kind === "changed" || id === selected}>
          <summary>
            <span class={`diff-kind ${kind}`}>{kind}</span> <b>{label}</b>{" "}
            <span class="quiet">{type}</span>
          </summary>
          <table aria-label={`Properties of ${label}`}>
            <thead>
              <tr>
                <th>Property</th>
                <th>Version {from.version}</th>
                <th>Version {to.version}</th>
              </tr>
            </thead>
            <tbody>
              {properties.length === 0 && (
                <tr>
                  <td colSpan={3}>The XML below shows the change.</td>
                </tr>
              )}
              {properties.map(({ name, before, after }) => (
                <tr key={name}>
                  <td>{name}</td>
                  <td class="value">{before === undefined ? "–" : <del>{before}</del>}</td>
                  <td class="value">{after === undefined ? "–" : <ins>{after}</ins>}</td>
                </tr>
              ))}
            </tbody>
          </table>
          <Button class="bare" onClick={() => show(id)}>
            Show in the diagrams
          </Button>
        </details>
      ))}
    </section>
  );
}

function show(element: string): void {
  change({ element });
  document.querySelector(".diagram")?.scrollIntoView({ block: "center" });
}

function Migration({ from, to }: Props) {
  const access = useAccess();
  const { processDefinitionId: process, processDefinitionKey } = from;
  const tenant = access.tenantOf(from);
  const counts = useVersionCounts(process, tenant);
  const [keys, setKeys] = useState<string[]>();
  const filter = { processDefinitionKey, state: { $in: ["ACTIVE", "SUSPENDED"] } };
  const select = useMutation({
    mutationFn: () => allKeys({ filter }, PLAN_MAX),
    onSuccess: setKeys,
  });
  if (!counts.data) return <Failed error={counts.error} />;
  const own = counts.data.find((it) => it.processDefinitionKey === processDefinitionKey);
  const active = activeCount(own);
  const canMigrate = active > 0 && !isDeleted(to) && isOffered(access, ACTIONS.migrate, process);
  return (
    <div class="row">
      <span>
        Version {from.version} has{" "}
        <PageLink to={["instances"]} query={{ process, tenant, version: String(from.version) }}>
          {many(active, "active instance")}
        </PageLink>
      </span>
      {canMigrate && (
        <Button class="main" disabled={select.isPending} onClick={() => select.mutate()}>
          Migrate {active > PLAN_MAX && `the first ${count(PLAN_MAX)} `}to version {to.version}
        </Button>
      )}
      <Failed error={select.error} />
      {keys && (
        <PlanDialog
          action={ACTIONS.migrate}
          keys={keys}
          target={to.processDefinitionKey}
          onClose={() => setKeys(undefined)}
        />
      )}
    </div>
  );
}
