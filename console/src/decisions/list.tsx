/** The Decisions page: all definitions and evaluations, or those of the decision that the URL names. */
import { useAccess } from "../access/context.ts";
import { lacking, permissionText } from "../access/denial.ts";
import { TenantFilter } from "../access/tenants.tsx";
import { address, usePlace } from "../address.ts";
import { parameter } from "../api/parameters.ts";
import { Empty } from "../cluster/health.tsx";
import { SelectFilter, TextFilter } from "../parts/filter.tsx";
import { Failed, Loading, Nothing } from "../parts/small.tsx";
import { Tabs, useTab } from "../parts/tabs.tsx";
import { Definition } from "./definition.tsx";
import { DecisionDefinitions } from "./definitions.tsx";
import { Evaluations } from "./evaluations.tsx";
import { READ_DEFINITION, READ_INSTANCE, useDecisionDefinitions } from "./queries.ts";

const TABS = [
  { id: "definitions", title: "Definitions", needs: READ_DEFINITION },
  { id: "evaluations", title: "Evaluations", needs: READ_INSTANCE },
] as const;

export function DecisionsPage() {
  const decision = parameter(usePlace().query, "decision");
  return decision === undefined ? <AllDecisions /> : <OneDecision key={decision} id={decision} />;
}

function AllDecisions() {
  const access = useAccess();
  const tabs = TABS.filter((it) => access.canAny(it.needs));
  const open = useTab(tabs);
  const hint = access.can("RESOURCE:CREATE") && (
    <a href={address(["processes"])}>Deploy a DMN file</a>
  );
  return (
    <>
      <h1>Decisions</h1>
      <Tabs label="Decisions" tabs={tabs} />
      {open === "evaluations" ? (
        <Evaluations />
      ) : (
        <section class="sheet">
          <DecisionDefinitions hint={hint} />
        </section>
      )}
    </>
  );
}

function OneDecision({ id }: { id: string }) {
  const access = useAccess();
  const { query } = usePlace();
  const [tenantId, version] = [parameter(query, "tenant"), parameter(query, "version")];
  const canReadDefinition = access.can(READ_DEFINITION, id);
  const canReadEvaluations = access.can(READ_INSTANCE, id);
  const { data, error, isLoading } = useDecisionDefinitions(
    { decisionDefinitionId: id, tenantId },
    canReadDefinition,
  );
  if (!canReadDefinition && !canReadEvaluations)
    return <Nothing>{lacking(permissionText(READ_DEFINITION, id))}</Nothing>;
  const isAmbiguous = new Set(data?.map((it) => it.tenantId)).size > 1;
  const shown = isAmbiguous
    ? undefined
    : data?.find((it) => version === undefined || String(it.version) === version);
  const numbers = [...new Set(data?.map((it) => String(it.version)))];
  return (
    <>
      <header class="row filters">
        <div>
          <a href={address(["decisions"])}>All decisions</a>
          <h1>{shown?.name || id}</h1>
        </div>
        <span class="end" />
        <TenantFilter resets={{ version: "" }} />
        {canReadDefinition ? (
          <SelectFilter name="version" title="Version" options={numbers.map((it) => [it, it])} />
        ) : (
          <TextFilter name="version" title="Version" size={4} />
        )}
      </header>
      <Failed error={error} />
      {isLoading && <Loading />}
      {isAmbiguous && (
        <p class="quiet">Several tenants have this decision. Choose one to see its definition.</p>
      )}
      {data && !shown && !isAmbiguous && (
        <Empty what={`definitions with this ID${version ? " and version" : ""}`} />
      )}
      {shown && <Definition key={shown.decisionDefinitionKey} definition={shown} />}
      {canReadEvaluations && (
        <>
          <h2>Evaluations of {version ? `version ${version}` : "all versions"}</h2>
          <Evaluations />
        </>
      )}
    </>
  );
}
