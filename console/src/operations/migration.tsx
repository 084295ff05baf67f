/** The plan of a migration: the target definition, and the mapping of elements. */

import { useQuery } from "@tanstack/preact-query";
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { lacking, permissionText } from "../access/denial.ts";
import { address } from "../address.ts";
import { useModel, versionLabel } from "../api/ask.ts";
import { findAll } from "../api/paging.ts";
import { sortBy } from "../api/parameters.ts";
import type { ProcessInstance } from "../api/types.ts";
import { count, many } from "../format.ts";
import { SelectField } from "../parts/form.tsx";
import { Icon } from "../parts/icon.tsx";
import { ProcessInput } from "../parts/process-input.tsx";
import { Button, Failed, Loading } from "../parts/small.tsx";
import { ACTIONS, type Details, missingPermission } from "./actions.ts";
import { Effects, effectsOf } from "./effects.tsx";
import { automaticPairs, mappingRows, type Pairs, type Row } from "./mapping.ts";
import { MappingDiagrams, type Side } from "./mapping-diagrams.tsx";
import { MappingTable } from "./mapping-table.tsx";
import { isJoin, labelOf, nodesOf } from "./migration-nodes.ts";
import { definitionOf } from "./source-version.tsx";
import { JOINS_CHECKED_MAX, useStanding, useStatistics, useWaitingJoins } from "./standing.ts";
import "./migration.css";

interface Props {
  /** Instances of one definition. */
  instances: readonly ProcessInstance[];
  /** The key of the target that is chosen at first. */
  proposed: string | undefined;
  /** Receives the plan, or undefined while it is incomplete or has errors. */
  onChange: (details: Details | undefined) => void;
}

export function MigrationFields(props: Props) {
  const [first] = props.instances;
  return first ? <Migration first={first} {...props} /> : null;
}

function Migration({ first, instances, proposed, onChange }: Props & { first: ProcessInstance }) {
  const access = useAccess();
  const tenant = access.tenantOf(first);
  const [process, setProcess] = useState(first.processDefinitionId);
  const [wanted, setWanted] = useState(proposed);
  const lacks = process === "" ? undefined : missingPermission(access, ACTIONS.migrate, process);
  const versions = useTargetVersions(process, tenant, process !== "" && !lacks);
  const others = versions.data?.filter(
    (it) => it.processDefinitionKey !== first.processDefinitionKey,
  );
  const target = others?.find((it) => it.processDefinitionKey === wanted) ?? others?.[0];
  const from = useSide(first.processDefinitionKey, first.processDefinitionId, definitionOf(first));
  const title = `${target?.name ?? process}, version ${target?.version}`;
  const to = useSide(target?.processDefinitionKey, process, title);
  const { active, caveat, error } = useActive(instances, from.side);
  const failure = versions.error ?? from.error ?? to.error ?? error;
  const isReady = Boolean(from.side && to.side && active);
  useLayoutEffect(() => {
    if (!isReady) onChange(undefined);
  }, [isReady, onChange]);
  return (
    <div class="stack migration">
      <div class="row">
        <ProcessInput
          label="Target process"
          value={process}
          tenant={tenant}
          placeholder="process id"
          onChange={setProcess}
        />
        {target && (
          <SelectField
            label="Target version"
            value={target.processDefinitionKey}
            options={others?.map((it) => [it.processDefinitionKey, versionLabel(it)]) ?? []}
            onChange={setWanted}
          />
        )}
        {target && process === first.processDefinitionId && (
          <a
            href={address(["versions"], {
              process,
              tenant,
              from: String(first.processDefinitionVersion),
              to: String(target.version),
            })}
            target="_blank"
            rel="noopener"
          >
            Compare the versions
          </a>
        )}
      </div>
      <Failed error={failure} />
      {process === "" && <p class="quiet">Choose the target process.</p>}
      {lacks && (
        <p class="told warned">{lacking(permissionText(`PROCESS_DEFINITION:${lacks}`, process))}</p>
      )}
      {others?.length === 0 && (
        <p class="told warned">
          {process === first.processDefinitionId
            ? `${process} has no other version. Deploy one, or choose another target process.`
            : `No process with the id ${process} is deployed${tenant ? ` in tenant ${tenant}` : ""}.`}
        </p>
      )}
      {isReady && caveat && <p class="told warned">{caveat}</p>}
      {!failure && (versions.isLoading || (target && !isReady)) && <Loading />}
      {from.side && to.side && active && (
        <Mapper
          key={to.side.key}
          from={from.side}
          to={to.side}
          active={active}
          instances={instances}
          onChange={onChange}
        />
      )}
    </div>
  );
}

/** The versions that instances can be migrated to, the newest first. */
function useTargetVersions(process: string, tenant: string | undefined, enabled: boolean) {
  const filter = { processDefinitionId: process, tenantId: tenant, state: "ACTIVE" };
  return useQuery({
    queryKey: ["target-versions", filter],
    queryFn: ({ signal }) =>
      findAll("process-definitions", filter, { sort: sortBy("-version"), signal }),
    enabled,
    // A deployment must not change the default target, and reset the mapping, while the user works.
    staleTime: Number.POSITIVE_INFINITY,
    gcTime: 0,
  });
}

function useSide(key: string | undefined, process: string, title: string) {
  const { data, error } = useModel(key, process);
  const side = useMemo(
    (): Side | undefined =>
      data && key
        ? { key, process, title, xml: data.xml, nodes: nodesOf(data, process) }
        : undefined,
    [data, key, process, title],
  );
  return { side, error };
}

/** The elements that have to be mapped, with their counts. */
function useActive(instances: readonly ProcessInstance[], from: Side | undefined) {
  const elements = useStanding(instances);
  const hasJoins = [...(from?.nodes.values() ?? [])].some(isJoin);
  const joins = useWaitingJoins(instances, hasJoins);
  // The engine rejects an instance with an unmapped join anyway, so the plan does not depend on this search.
  const isSettled = !hasJoins || joins.isFetched;
  const active = useMemo(
    () =>
      isSettled && elements.data ? new Map([...(joins.data ?? []), ...elements.data]) : undefined,
    [elements.data, joins.data, isSettled],
  );
  const caveat = joins.error
    ? `Tokens at joining gateways are unknown: ${joins.error.message}`
    : hasJoins &&
      instances.length > JOINS_CHECKED_MAX &&
      `Tokens at joining gateways are counted for the first ${JOINS_CHECKED_MAX} instances only. An instance with a token at an unmapped gateway is not migrated.`;
  return { active, caveat, error: elements.error };
}

interface MapperProps {
  from: Side;
  to: Side;
  active: ReadonlyMap<string, number>;
  instances: Props["instances"];
  onChange: Props["onChange"];
}

function Mapper({ from, to, active, instances, onChange }: MapperProps) {
  const automatic = useMemo(() => automaticPairs(from.nodes, to.nodes), [from, to]);
  const [pairs, setPairs] = useState<Pairs>(automatic);
  const rows = useMemo(
    () => mappingRows(from.nodes, to.nodes, active, pairs),
    [from, to, active, pairs],
  );
  const counts = useStatistics(instances).data;
  const effects = useMemo(() => effectsOf(rows, counts ?? []), [rows, counts]);
  const [selected, setSelected] = useState(rows.find((it) => it.errors.length > 0)?.source.id);
  // A layout effect, so that a click on Migrate never sends the plan of an earlier render.
  useLayoutEffect(() => {
    const mapping = rows.flatMap(({ source, target }) =>
      target ? [{ sourceElementId: source.id, targetElementId: target.id }] : [],
    );
    onChange(
      rows.some((it) => it.errors.length > 0) ? undefined : { target: to.key, mapping, effects },
    );
  }, [rows, effects, to.key, onChange]);
  const map = (source: string, target: string) => setPairs(new Map(pairs).set(source, target));
  const shared = { rows, selected, onSelect: setSelected, onMap: map };
  return (
    <>
      <MappingDiagrams from={from} to={to} {...shared} />
      <Errors rows={rows} onSelect={setSelected} />
      <Effects effects={effects} instances={instances} />
      <div class="row">
        <h3>Mapping</h3>
        <span class="quiet">
          {count(rows.filter((it) => it.target).length)} of {many(rows.length, "element")} mapped
        </span>
        <span class="end" />
        <Button
          title="Replaces the mapping: elements are matched by id, or else by a unique name"
          onClick={() => setPairs(automatic)}
        >
          Map automatically
        </Button>
        <Button onClick={() => setPairs(new Map())}>Clear mapping</Button>
      </div>
      <MappingTable to={to.nodes} {...shared} />
    </>
  );
}

function Errors({ rows, onSelect }: { rows: readonly Row[]; onSelect: (source: string) => void }) {
  const failed = rows.filter((it) => it.errors.length > 0);
  if (failed.length === 0) return null;
  return (
    <div class="failed" role="status">
      <Icon name="incident" />
      <div class="row">
        <b>{many(failed.length, "element blocks", "elements block")} the migration:</b>
        {failed.map(({ source }) => (
          <Button key={source.id} class="bare" onClick={() => onSelect(source.id)}>
            {labelOf(source)}
          </Button>
        ))}
      </div>
    </div>
  );
}
