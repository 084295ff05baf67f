/** Job-based user tasks: a user task without `zeebe:userTask` is a job, with its attributes in headers. */
import { callForText, get, post, Refusal } from "../api/client.ts";
import { searchAll } from "../api/paging.ts";
import type { JobBasedUserTask } from "../api/schema.ts";
import type { ElementInstance, FormSchema, Found, Variable } from "../api/types.ts";
import { JOB_SEARCH, type Task, type TaskPage } from "./ask.ts";
import { DEFAULT_PRIORITY } from "./filter.ts";

const EMBEDDED_FORM = "camunda-forms:bpmn:";

export function taskOf({ jobKey, formKey, ...job }: JobBasedUserTask): Task {
  const isOwnForm = formKey === null || /^\d+$/.test(formKey) || formKey.startsWith(EMBEDDED_FORM);
  return {
    ...job,
    isJob: true,
    userTaskKey: jobKey,
    priority: DEFAULT_PRIORITY,
    formKey: isOwnForm ? formKey : null,
    externalFormReference: isOwnForm ? null : formKey,
  };
}

export async function readJobState(key: string, signal: AbortSignal): Promise<Task> {
  const filter = { jobKey: key };
  const [job] = (await post<Found<JobBasedUserTask>>(JOB_SEARCH, { filter }, signal)).items;
  if (!job) throw new Refusal(404, "", `There is no job-based user task with the key ${key}.`);
  return taskOf(job);
}

export async function readJobTask(key: string, signal: AbortSignal): Promise<TaskPage> {
  const task = await readJobState(key, signal);
  const [form, variables] = await Promise.all([
    readJobSchema(task, signal),
    readJobVariables(task, signal),
  ]);
  return { task, form, variables };
}

export async function readJobSchema(task: Task, signal: AbortSignal): Promise<string | undefined> {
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
  const forms = [...xml.querySelectorAll("userTaskForm")];
  const find = (key: string | null | undefined) =>
    forms.find((it) => EMBEDDED_FORM + it.id === key);
  // A migration keeps the job's key of the form, which the new version may lack.
  const current = xml.getElementById(task.elementId)?.querySelector("formDefinition");
  return (find(formKey) ?? find(current?.getAttribute("formKey")))?.textContent;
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
