/** Job-based user tasks: a user task without `zeebe:userTask` is a job, with its attributes in headers. */
import { useAccess } from "../access/context.ts";
import { callForText, get, post } from "../api/client.ts";
import { searchAll, usePaged } from "../api/paging.ts";
import { sortBy } from "../api/parameters.ts";
import type { ElementInstance, Found, Job, Variable } from "../api/types.ts";
import type { Task, TaskPage } from "./ask.ts";
import {
  canSearch,
  DEFAULT_PRIORITY,
  matchesHeaders,
  needsHeaders,
  type TaskFilter,
} from "./filter.ts";
import type { FormSchema } from "./form.tsx";

export const USER_TASK_JOB = "io.camunda.zeebe:userTask";
const EMBEDDED_FORM = "camunda-forms:bpmn:";
/** Headers cannot be searched, so a filtered list reads larger pages and filters them here. */
const FILTERED_PAGE = 1_000;

function taskOf(job: Job): Task {
  const header = (name: string) => {
    const value = job.customHeaders[`io.camunda.zeebe:${name}`];
    return typeof value === "string" ? value : null;
  };
  const date = (name: string) => header(name)?.replace(/\[.*\]$/, "") ?? null;
  const formKey = header("formKey");
  const isOwnForm = formKey === null || /^\d+$/.test(formKey) || formKey.startsWith(EMBEDDED_FORM);
  return {
    isJob: true,
    userTaskKey: job.jobKey,
    name: null,
    state: job.endTime === null && job.retries > 0 ? "CREATED" : job.state,
    assignee: header("assignee"),
    candidateGroups: JSON.parse(header("candidateGroups") ?? "[]"),
    candidateUsers: JSON.parse(header("candidateUsers") ?? "[]"),
    creationDate: job.creationTime,
    dueDate: date("dueDate"),
    followUpDate: date("followUpDate"),
    completionDate: job.endTime,
    priority: DEFAULT_PRIORITY,
    formKey: isOwnForm ? formKey : null,
    externalFormReference: isOwnForm ? null : formKey,
    elementId: job.elementId ?? "",
    elementInstanceKey: job.elementInstanceKey,
    processInstanceKey: job.processInstanceKey,
    processDefinitionKey: job.processDefinitionKey,
    processDefinitionId: job.processDefinitionId,
    processName: null,
    businessId: job.businessId,
    tenantId: job.tenantId,
  };
}

/** The list's orders that jobs have too, by the job's field. */
const JOB_SORTS = new Map([
  ["creationDate", "creationTime"],
  ["-creationDate", "-creationTime"],
  ["-completionDate", "-endTime"],
]);

export function useJobs(filter: TaskFilter) {
  const search = {
    filter: {
      type: USER_TASK_JOB,
      state: filter.list === "done" ? "COMPLETED" : { $in: OPEN },
      tenantId: filter.tenant,
      processDefinitionId: filter.process,
      creationTime: filter.dates.creationDate,
    },
    sort: sortBy(JOB_SORTS.get(filter.sort) ?? "creationTime"),
  };
  return usePaged<Job>(["changing", "job-tasks"], "/v2/jobs/search", search, {
    enabled: useAccess().canProcess("READ_PROCESS_INSTANCE") && canSearch(filter),
    ...(needsHeaders(filter) && !excludesJobs(filter) && { size: FILTERED_PAGE }),
  });
}

export const excludesJobs = ({ priority }: TaskFilter): boolean =>
  priority !== undefined && (priority.$gte > DEFAULT_PRIORITY || priority.$lte < DEFAULT_PRIORITY);

/** The loaded jobs that match the part of the filter that the server cannot evaluate. */
export const jobTasks = (found: Found<Job> | undefined, filter: TaskFilter): Task[] =>
  excludesJobs(filter)
    ? []
    : (found?.items.map(taskOf).filter((it) => matchesHeaders(it, filter)) ?? []);

/** Where the filter or the order applies differently to job-based tasks. */
export function jobNotes(filter: TaskFilter): string[] {
  const priority = `They have no priority and count as ${DEFAULT_PRIORITY}`;
  if (excludesJobs(filter)) return [`${priority}, so the priority filter hides them.`];
  const notes = filter.priority ? [`${priority}.`] : [];
  if (needsHeaders(filter)) {
    notes.push(
      "The server cannot search their assignee, candidates, due date or follow-up date, so your browser filters them.",
    );
  }
  if (!JOB_SORTS.has(filter.sort) && !filter.sort.endsWith("priority")) {
    notes.push("This sort order does not apply to them: the oldest come first.");
  }
  return notes;
}

const OPEN = [
  "CREATED",
  "FAILED",
  "MIGRATED",
  "PRIORITY_UPDATED",
  "RETRIES_UPDATED",
  "TIMED_OUT",
  "TIMEOUT_UPDATED",
];

export async function readJobTask(key: string, signal: AbortSignal): Promise<TaskPage> {
  const filter = { jobKey: key, type: USER_TASK_JOB };
  const [job] = (await post<Found<Job>>("/v2/jobs/search", { filter }, signal)).items;
  if (!job) throw new Error(`There is no job-based user task with the key ${key}.`);
  const task = taskOf(job);
  const [form, variables] = await Promise.all([
    formOf(task, signal),
    readJobVariables(task, signal),
  ]);
  return { task, form, variables };
}

async function formOf(task: Task, signal: AbortSignal): Promise<string | undefined> {
  const { formKey, processDefinitionKey } = task;
  if (formKey === null) return undefined;
  if (!formKey.startsWith(EMBEDDED_FORM)) {
    return (await get<FormSchema>(`/v2/forms/${formKey}`, signal)).schema;
  }
  const path = `/v2/process-definitions/${processDefinitionKey}/xml`;
  const xml = new DOMParser().parseFromString(
    await callForText("GET", path, { signal }),
    "text/xml",
  );
  const id = formKey.slice(EMBEDDED_FORM.length);
  return [...xml.querySelectorAll("userTaskForm")].find((it) => it.id === id)?.textContent;
}

/** The variables that the task sees: of each name, the one in the innermost scope. */
export async function readJobVariables(task: Task, signal?: AbortSignal): Promise<Variable[]> {
  const scopes = await scopesOf(task, signal);
  const { items } = await searchAll<Variable>(
    "/v2/variables/search?truncateValues=false",
    { filter: { scopeKey: { $in: scopes } } },
    { signal },
  );
  items.sort((one, other) => scopes.indexOf(other.scopeKey) - scopes.indexOf(one.scopeKey));
  return [...new Map(items.map((it) => [it.name, it])).values()];
}

const CONTAINERS = [
  "SUB_PROCESS",
  "EVENT_SUB_PROCESS",
  "MULTI_INSTANCE_BODY",
  "AD_HOC_SUB_PROCESS",
  "AD_HOC_SUB_PROCESS_INNER_INSTANCE",
];

/** The task's scopes, innermost first. The API can filter by parent scope but does not return it, so this bisects. */
async function scopesOf(task: Task, signal?: AbortSignal): Promise<string[]> {
  const { processInstanceKey } = task;
  const path = "/v2/element-instances/search";
  const filter = { processInstanceKey, type: { $in: CONTAINERS } };
  const containers = await searchAll<ElementInstance>(path, { filter }, { signal });
  const isChild = async (elementInstanceKey: string, scopes: readonly string[]) => {
    const filter = { elementInstanceKey, elementInstanceScopeKey: { $in: scopes } };
    return (await post<Found<ElementInstance>>(path, { filter }, signal)).items.length > 0;
  };
  const scopes = [task.elementInstanceKey];
  for (let child = task.elementInstanceKey; child !== processInstanceKey; scopes.push(child)) {
    let candidates = [processInstanceKey, ...containers.items.map((it) => it.elementInstanceKey)];
    if (candidates.length > 1 && !(await isChild(child, candidates))) candidates = [];
    while (candidates.length > 1) {
      const half = candidates.splice(0, candidates.length / 2);
      if (await isChild(child, half)) candidates = half;
    }
    child = candidates[0] ?? processInstanceKey;
  }
  return scopes;
}
