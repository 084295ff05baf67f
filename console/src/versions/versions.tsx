/** Compares two versions of the process or decision that the URL names: `?process=ID&from=1&to=2&tenant=red`. */
import type { ComponentChildren } from "preact";
import { useAccess } from "../access/context.ts";
import { lacking, permissionText } from "../access/denial.ts";
import { TenantLabel } from "../access/tenants.tsx";
import { address, change, changed, usePlace } from "../address.ts";
import { useVersions } from "../api/ask.ts";
import { parameter } from "../api/parameters.ts";
import type { Definition } from "../api/types.ts";
import { READ_DEFINITION, useDecisionDefinitions } from "../decisions/queries.ts";
import { SelectField } from "../parts/form.tsx";
import { LoadingOrFailed, Nothing } from "../parts/small.tsx";
import { DecisionDiff } from "./decision-diff.tsx";
import { ProcessDiff } from "./process-diff.tsx";
import "./versions.css";

const READ_PROCESS = "PROCESS_DEFINITION:READ_PROCESS_DEFINITION";

export function VersionsPage() {
  const { query } = usePlace();
  const access = useAccess();
  const [process, decision, tenant] = ["process", "decision", "tenant"].map((it) =>
    parameter(query, it),
  );
  const processes = useVersions(process, tenant);
  const decisions = useDecisionDefinitions(
    { decisionDefinitionId: decision, tenantId: tenant },
    decision !== undefined && access.can(READ_DEFINITION, decision),
  );
  const id = process ?? decision;
  if (id === undefined) {
    return (
      <Nothing>
        Choose "Compare versions" at a <a href={address(["processes"])}>process or decision</a>.
      </Nothing>
    );
  }
  const permission = process ? READ_PROCESS : READ_DEFINITION;
  if (!access.can(permission, id))
    return <Nothing>{lacking(permissionText(permission, id))}</Nothing>;
  return process ? (
    <Comparison id={id} versions={processes} back={address(["processes"], { process, tenant })}>
      {(from, to) => <ProcessDiff from={from} to={to} />}
    </Comparison>
  ) : (
    <Comparison id={id} versions={decisions} back={address(["decisions"], { decision, tenant })}>
      {(from, to) => <DecisionDiff from={from} to={to} />}
    </Comparison>
  );
}

type Version = Pick<Definition, "version" | "name" | "tenantId">;

interface Props<T> {
  id: string;
  /** The newest first. */
  versions: { data: readonly T[] | undefined; error: unknown };
  back: string;
  children: (from: T, to: T) => ComponentChildren;
}

/** By default, it compares the newest version with the one before it. */
function Comparison<T extends Version>({
  id,
  versions: { data, error },
  back,
  children,
}: Props<T>) {
  const { query } = usePlace();
  if (!data) return <LoadingOrFailed error={error} />;
  const [newest] = data;
  if (!newest) return <Nothing>{id} is not deployed.</Nothing>;
  const tenants = [...new Set(data.map((it) => it.tenantId))].sort();
  if (tenants.length > 1) {
    return (
      <nav class="sheet padded row" aria-label={`Tenants of ${id}`}>
        Several tenants have {id}. Choose one:
        {tenants.map((tenant) => (
          <a key={tenant} class="button" href={changed({ tenant })}>
            {tenant}
          </a>
        ))}
      </nav>
    );
  }
  const chosen = (name: string, fallback: T | undefined) =>
    query.has(name) ? data.find((it) => String(it.version) === query.get(name)) : fallback;
  const to = chosen("to", newest);
  const from = chosen("from", data.find((it) => it.version < (to?.version ?? 0)) ?? to);
  const select = (name: string, title: string, value: T | undefined) => (
    <SelectField
      label={title}
      value={value?.version ?? ""}
      options={data.map((it) => [it.version, it.version])}
      onChange={(version) => change({ [name]: version, element: "" }, "push")}
    />
  );
  return (
    <>
      <header class="row filters">
        <div>
          <a href={back}>All versions</a>
          <h1>{newest.name || id}</h1>
        </div>
        <TenantLabel of={newest} />
        <span class="end" />
        {select("from", "From version", from)}
        {select("to", "To version", to)}
      </header>
      {!from || !to ? (
        <Nothing>
          {id} has no version {query.get(to ? "from" : "to")}.
        </Nothing>
      ) : from === to ? (
        <Nothing>
          {data.length > 1 ? "Choose two different versions." : `${id} has only one version.`}
        </Nothing>
      ) : (
        children(from, to)
      )}
    </>
  );
}
