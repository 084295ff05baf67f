/** The search field above the task list, and the filters that fold away under it. */

import { type ComponentChildren, Fragment } from "preact";
import { useState } from "preact/hooks";
import { TenantFilter } from "../access/tenants.tsx";
import { change, usePlace } from "../address.ts";
import { FilterBar, SelectFilter, TextFilter, TimeFilter } from "../parts/filter.tsx";
import { ProcessInput } from "../parts/process-input.tsx";
import { Button } from "../parts/small.tsx";
import { PersonFilter } from "../people/filter.tsx";
import { DATES, defaultSort, RANGE_PARAMETERS, SORTS, type TaskFilter } from "./filter.ts";
import { TaskSearch } from "./search.tsx";

const FIELD_PARAMETERS = ["tenant", "process", "group", "user", "completedBy", ...RANGE_PARAMETERS];
export const FILTER_PARAMETERS = ["q", ...FIELD_PARAMETERS];

interface Props {
  filter: TaskFilter;
  /** Further controls among the filters. */
  children: ComponentChildren;
}

export function TaskFilters({ filter, children }: Props) {
  const { query } = usePlace();
  const { list, sort, tenant, process = "", myGroups } = filter;
  const ranges = RANGE_PARAMETERS.filter((it) => query.has(it)).length;
  const [showsRanges, setShowsRanges] = useState(ranges > 0);
  const [showsFields, setShowsFields] = useState(filter.faults.length > 0);
  const fields = FIELD_PARAMETERS.filter((it) => query.has(it)).length;
  const sorts = [...SORTS].filter(
    ([it]) => it === sort || it !== "-completionDate" || list === "done",
  );
  return (
    <FilterBar names={FILTER_PARAMETERS}>
      <TaskSearch />
      <Button
        class="task-fold"
        aria-expanded={showsFields}
        onClick={() => setShowsFields(!showsFields)}
      >
        Filters{fields > 0 && <span class="count">{fields}</span>}
      </Button>
      <TenantFilter />
      <ProcessInput
        label="Process"
        value={process}
        tenant={tenant}
        placeholder="all"
        onChange={(process) => change({ process })}
      />
      <TextFilter
        name="group"
        title="Candidate group"
        suggestions={myGroups.map((it) => [it, it])}
      />
      <PersonFilter name="user" title="Candidate user" />
      {(list === "done" || filter.completedBy) && (
        <PersonFilter name="completedBy" title="Completed by" />
      )}
      <SelectFilter
        name="sort"
        title="Sort by"
        empty={SORTS.get(defaultSort(list)) ?? ""}
        options={sorts.filter(([it]) => it !== defaultSort(list) || it === query.get("sort"))}
      />
      <Button
        class="task-wide"
        aria-expanded={showsRanges}
        onClick={() => setShowsRanges(!showsRanges)}
      >
        Dates and priority{ranges > 0 && <span class="count">{ranges}</span>}
      </Button>
      {showsRanges && (
        <>
          {DATES.map(({ name, title }) => (
            <Fragment key={name}>
              <TimeFilter name={`${name}From`} title={`${title} from`} />
              <TimeFilter name={`${name}Before`} title={`${title} before`} />
            </Fragment>
          ))}
          <TextFilter name="priorityMin" title="Min. priority" size={6} placeholder="0" />
          <TextFilter name="priorityMax" title="Max. priority" size={6} placeholder="100" />
        </>
      )}
      {children}
    </FilterBar>
  );
}
