/** Job-based user tasks: a user task without `zeebe:userTask` is a job, with its attributes in headers. */
import { useAccess } from "../access/context.ts";
import { callForText, get, post } from "../api/client.ts";
import { searchAll, usePaged } from "../api/paging.ts";
import type { ElementInstance, Found, Job, Variable } from "../api/types.ts";
import type { Task, TaskFilter, TaskPage } from "./ask.ts";
import type { FormSchema } from "./form.tsx";

export const USER_TASK_JOB = "io.camunda.zeebe:userTask";
const EMBEDDED_FORM = "camunda-forms:bpmn:";
const DEFAULT_PRIORITY = 50;
/** Headers cannot be searched, so a filtered list reads larger pages and filters them here. */
const FILTERED_PAGE = 1_000;

function taskOf(job: Job): Task {
  const header = (name: string) => job.customHeaders[`io.camunda.zeebe:${name}`] ?? null;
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
    dueDate: header("dueDate")?.replace(/\[.*\]$/, "") ?? null,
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

export function useJobTasks({ list, me, myGroups, group, tenant }: TaskFilter) {
  const isFiltered = group !== "" || list === "mine" || list === "groups" || list === "free";
  const search =
    list === "done"
      ? {
          filter: { type: USER_TASK_JOB, tenantId: tenant, state: "COMPLETED" },
          sort: [{ field: "endTime", order: "DESC" }],
        }
      : { filter: { type: USER_TASK_JOB, tenantId: tenant, state: { $in: OPEN } } };
  const jobs = usePaged<Job>(["changing", "job-tasks"], "/v2/jobs/search", search, {
    enabled: useAccess().canProcess("READ_PROCESS_INSTANCE"),
    ...(isFiltered && { size: FILTERED_PAGE }),
  });
  const matches = (it: Task) =>
    (group === "" || it.candidateGroups.includes(group)) &&
    (list !== "mine" || it.assignee === me) &&
    (list !== "groups" || it.candidateGroups.some((one) => myGroups.includes(one))) &&
    (list !== "free" || it.assignee === null);
  const tasksOf = (found: Found<Job> | undefined) => found?.items.map(taskOf).filter(matches) ?? [];
  return { jobs, isFiltered, tasksOf };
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
  const [form, variables] = await Promise.all([formOf(task, signal), variablesOf(task, signal)]);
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
async function variablesOf(task: Task, signal: AbortSignal): Promise<Variable[]> {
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
async function scopesOf(task: Task, signal: AbortSignal): Promise<string[]> {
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
