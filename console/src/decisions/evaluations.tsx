/** The list of decision evaluations, which the API calls decision instances. */
import { useAccess } from "../access/context.ts";
import { PageLink } from "../access/link.tsx";
import { narrowTenantColumns, TenantFilter } from "../access/tenants.tsx";
import { address, usePlace } from "../address.ts";
import { usePaged } from "../api/paging.ts";
import { parameter, sortBy, timeRange } from "../api/parameters.ts";
import type { DecisionInstance } from "../api/types.ts";
import { Csv } from "../parts/csv.tsx";
import { enumOptions, FilterBar, SelectFilter, TextFilter, TimeFilter } from "../parts/filter.tsx";
import { PagedList } from "../parts/list.tsx";
import { Time } from "../parts/small.tsx";
import { State } from "../parts/state.tsx";
import type { Column } from "../parts/table.tsx";

/** The process instance key of a standalone evaluation. */
export const NO_KEY = "-1";

/** The change stream does not report standalone evaluations. */
const POLL_MS = 5_000;

const COLUMNS: readonly Column<DecisionInstance>[] = [
  {
    title: "Decision",
    sort: "decisionDefinitionName",
    cell: (it) => (
      <a href={address(["decisions", it.decisionEvaluationInstanceKey])}>
        {it.decisionDefinitionName || it.decisionDefinitionId}
      </a>
    ),
  },
  {
    title: "Version",
    sort: "decisionDefinitionVersion",
    kind: "narrow",
    cell: (it) => it.decisionDefinitionVersion,
  },
  { title: "State", sort: "state", cell: (it) => <State state={it.state} /> },
  {
    title: "Result",
    kind: "wide",
    cell: ({ evaluationFailure: failure, result }) => (
      <span class={failure ? "bad" : "value"} title={failure || result}>
        {failure || result}
      </span>
    ),
  },
  {
    title: "Process instance",
    sort: "processInstanceKey",
    kind: "stamp",
    cell: (it) =>
      it.processInstanceKey === NO_KEY ? (
        <span class="quiet">Standalone</span>
      ) : (
        <PageLink to={["instances", it.processInstanceKey]} query={{ tab: "decisions" }}>
          {it.businessId ?? it.processInstanceKey}
        </PageLink>
      ),
  },
  {
    title: "Evaluation date",
    sort: "evaluationDate",
    kind: "stamp",
    cell: (it) => <Time at={it.evaluationDate} />,
  },
];

export function Evaluations() {
  const access = useAccess();
  const { query } = usePlace();
  const version = parameter(query, "version");
  const sort = parameter(query, "sort") ?? "-evaluationDate";
  const search = {
    filter: {
      tenantId: parameter(query, "tenant"),
      decisionDefinitionId: parameter(query, "decision"),
      decisionDefinitionVersion: /^\d+$/.test(version ?? "") ? Number(version) : version,
      state: parameter(query, "state"),
      processInstanceKey: parameter(query, "instance"),
      evaluationDate: timeRange(query),
    },
    sort: sortBy(sort),
  };
  const list = usePaged<DecisionInstance>(
    ["evaluations"],
    "/v2/decision-instances/search",
    search,
    { refetchInterval: POLL_MS },
  );
  // The page of one decision has its own tenant and version.
  const isOfAll = search.filter.decisionDefinitionId === undefined;
  return (
    <>
      <FilterBar
        names={["state", "instance", "from", "to", ...(isOfAll ? ["tenant", "version"] : [])]}
      >
        {isOfAll && (
          <>
            <TenantFilter />
            <TextFilter name="decision" title="Decision ID" size={20} />
            <TextFilter name="version" title="Version" size={4} />
          </>
        )}
        <SelectFilter name="state" title="State" options={enumOptions(["EVALUATED", "FAILED"])} />
        <TextFilter name="instance" title="Process instance key" size={17} />
        <TimeFilter name="from" title="Evaluated from" />
        <TimeFilter name="to" title="Evaluated before" />
      </FilterBar>
      <PagedList
        list={list}
        label="Evaluations"
        what="evaluations"
        columns={[...COLUMNS, ...narrowTenantColumns(access)]}
        keyOf={(it) => it.decisionEvaluationInstanceKey}
        sort={sort}
      >
        <span class="end" />
        <Csv list="decision-instances" search={search} />
      </PagedList>
    </>
  );
}
