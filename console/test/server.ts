/** What the tests do beside the browser: they deploy, start, and work as a worker does. */
import { readFileSync } from "node:fs";

export const SERVER = process.env.SKEP_REST_ADDRESS ?? "http://127.0.0.1:8080";

export async function api<T = unknown>(path: string, body?: unknown, method = "POST"): Promise<T> {
  const response = await fetch(`${SERVER}${path}`, {
    method,
    headers: { "content-type": "application/json" },
    ...(body !== undefined && { body: JSON.stringify(body) }),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
  return (text === "" ? undefined : JSON.parse(text)) as T;
}

export async function deploy(files: Record<string, string>): Promise<void> {
  const form = new FormData();
  for (const [name, content] of Object.entries(files)) {
    form.append("resources", new Blob([content]), name);
  }
  const response = await fetch(`${SERVER}/v2/deployments`, { method: "POST", body: form });
  if (!response.ok) throw new Error(await response.text());
}

/** A model of the project. */
export const model = (path: string): string =>
  readFileSync(new URL(`../../models/${path}`, import.meta.url), "utf8");

export interface Started {
  processInstanceKey: string;
}

export const start = (
  process: string,
  variables: Record<string, unknown> = {},
  businessId?: string,
): Promise<Started> =>
  api("/v2/process-instances", {
    processDefinitionId: process,
    variables,
    ...(businessId && { businessId }),
  });

interface Activated {
  jobs: { jobKey: string; processInstanceKey: string }[];
}

/** Takes the jobs of a type, as a worker does. */
export async function take(type: string): Promise<Activated["jobs"]> {
  const request = { type, timeout: 60_000, maxJobsToActivate: 100, requestTimeout: -1 };
  return (await api<Activated>("/v2/jobs/activation", request)).jobs;
}

/** Fails all jobs of a type for good. */
export async function failAll(type: string, errorMessage: string): Promise<void> {
  for (const { jobKey } of await take(type)) {
    await api(`/v2/jobs/${jobKey}/failure`, { retries: 0, errorMessage });
  }
}

export async function completeAll(type: string, variables = {}): Promise<void> {
  for (const { jobKey } of await take(type)) {
    await api(`/v2/jobs/${jobKey}/completion`, { variables });
  }
}

export const search = async <T = Record<string, string>>(
  list: string,
  filter: object,
): Promise<T[]> =>
  (await api<{ items: T[] }>(`/v2/${list}/search`, { filter, page: { limit: 10_000 } })).items;

export const stateOf = async (instance: string): Promise<string> =>
  (await api<{ state: string }>(`/v2/process-instances/${instance}`, undefined, "GET")).state;

/** The variables of one scope, as JSON texts by name. */
export const variablesOf = async (scopeKey: string): Promise<Record<string, string>> =>
  Object.fromEntries((await search("variables", { scopeKey })).map((it) => [it.name, it.value]));

/** Starts an instance with variables as JSON text, for numbers that JavaScript would round. */
export async function startWithJson(process: string, variables: string): Promise<Started> {
  const response = await fetch(`${SERVER}/v2/process-instances`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: `{"processDefinitionId":"${process}","variables":${variables}}`,
  });
  if (!response.ok) throw new Error(await response.text());
  return (await response.json()) as Started;
}
