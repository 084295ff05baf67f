/** Loads a process instance. The first request returns the start of each list; longer lists are paged. */
import { useQuery } from "@tanstack/preact-query";
import { get } from "../api/client.ts";
import { isPartial, searchAll } from "../api/paging.ts";
import type { ElementCount, ElementInstance, Found, InstancePage, Variable } from "../api/types.ts";
import { ELEMENTS, VARIABLES } from "./scopes.ts";

/** Rows of each list that are loaded at first, and with each "Show more". */
export const ROWS_STEP = 5_000;
/** While the user acts on the instance, the page also polls, to notice incidents in called instances. */
const POLL_MS = 2_000;

const descending = (...fields: string[]) => fields.map((field) => ({ field, order: "DESC" }));

/** The searches behind the page's lists. The sort must equal the server's, whose cursor they continue. */
function searches(key: string) {
  const filter = { processInstanceKey: key };
  return [
    ["elementInstances", ELEMENTS, { filter, sort: descending("startDate", "elementInstanceKey") }],
    [
      "incidents",
      `/v2/process-instances/${key}/incidents/search`,
      { sort: [{ field: "state", order: "ASC" }, ...descending("creationTime", "incidentKey")] },
    ],
    ["jobs", "/v2/jobs/search", { filter, sort: descending("creationTime", "jobKey") }],
    [
      "userTasks",
      "/v2/user-tasks/search",
      { filter, sort: descending("creationDate", "userTaskKey") },
    ],
    [
      "messageSubscriptions",
      "/v2/message-subscriptions/search",
      { filter, sort: descending("messageSubscriptionKey") },
    ],
    [
      "decisions",
      "/v2/decision-instances/search",
      { filter, sort: descending("evaluationDate", "decisionEvaluationInstanceKey") },
    ],
    [
      "called",
      "/v2/process-instances/search",
      {
        filter: { parentProcessInstanceKey: key },
        sort: descending("startDate", "processInstanceKey"),
      },
    ],
  ] as const;
}

async function readInstance(key: string, max: number, signal: AbortSignal): Promise<InstancePage> {
  const page = await get<InstancePage>(`/console/api/instances/${key}`, signal);
  page.workers ??= {};
  page.variables ??= {
    items: [],
    page: { totalItems: 0, hasMoreTotalItems: false, startCursor: null, endCursor: null },
  };
  await Promise.all(
    searches(key).map(async ([name, path, search]) => {
      // The server omits a list that the user may not read.
      const loaded: Found<unknown> = page[name] ?? { items: [], page: { totalItems: 0 } };
      Object.assign(page, { [name]: await searchAll(path, search, { loaded, max, signal }) });
    }),
  );
  // What matters most must not depend on where a list was cut: root variables, root elements, failed elements.
  if (isPartial(page.variables)) {
    const root = await searchAll<Variable>(VARIABLES, { filter: { scopeKey: key } }, { signal });
    page.variables.items = distinct([...root.items, ...page.variables.items], "variableKey");
  }
  if (isPartial(page.elementInstances)) {
    const [sort, options] = [descending("startDate", "elementInstanceKey"), { max, signal }];
    const elements = (more: object) =>
      searchAll<ElementInstance>(
        ELEMENTS,
        { filter: { processInstanceKey: key, ...more }, sort },
        options,
      );
    const [counts, ...found] = await Promise.all([
      get<{ items: ElementCount[] }>(
        `/v2/process-instances/${key}/statistics/element-instances`,
        signal,
      ),
      elements({ hasIncident: true }),
      elements({ state: "ACTIVE" }),
      elements({ elementInstanceScopeKey: key }),
    ]);
    const all = [page.elementInstances, ...found].flatMap((it) => it.items);
    page.elementInstances.items = distinct(all, "elementInstanceKey").sort(newestFirst);
    page.elementCounts = counts.items;
  }
  return page;
}

const distinct = <T>(rows: readonly T[], key: keyof T): T[] => [
  ...new Map(rows.map((it) => [it[key], it])).values(),
];

const newestFirst = (one: ElementInstance, other: ElementInstance): number =>
  Date.parse(other.startDate) - Date.parse(one.startDate) ||
  Number(BigInt(other.elementInstanceKey) - BigInt(one.elementInstanceKey));

export function useInstance(key: string, rows: number, isPolled: boolean) {
  return useQuery({
    queryKey: ["changing", "instance", key, rows],
    queryFn: ({ signal }) => readInstance(key, rows, signal),
    placeholderData: (before) => before,
    refetchInterval: isPolled && POLL_MS,
  });
}
