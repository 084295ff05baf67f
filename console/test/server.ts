/** What the tests do beside the browser: they deploy, start, and work as a worker does. */
import { readFileSync } from "node:fs";
import { type Job, RestClient, type Started } from "./rest-client.ts";
import { until } from "./until.ts";

export type { Started };

/** The server that the test files share. The global setup starts one unless the variable is set. */
export const SERVER = process.env.SKEP_REST_ADDRESS ?? "";

const client = new RestClient(SERVER);

export const api = <T = unknown>(path: string, body?: unknown, method = "POST"): Promise<T> =>
  client.request(method, path, body);

export const deploy = (files: Record<string, string>): Promise<void> => client.deploy(files);

/** A model of the project. */
export const model = (path: string): string =>
  readFileSync(new URL(`../../models/${path}`, import.meta.url), "utf8");

export const start = (
  process: string,
  variables: Record<string, unknown> = {},
  businessId?: string,
): Promise<Started> => client.start(process, variables, businessId ? { businessId } : {});

/** Takes the jobs of a type, as a worker does. */
export const take = (type: string): Promise<Job[]> => client.activate(type);

/** Fails all jobs of a type for good. */
export async function failAll(type: string, errorMessage: string): Promise<void> {
  for (const job of await take(type)) await client.fail(job, errorMessage);
}

export async function completeAll(type: string, variables = {}): Promise<void> {
  for (const job of await take(type)) await client.complete(job, variables);
}

export const search = <T = Record<string, string>>(list: string, filter: object): Promise<T[]> =>
  client.search(list, filter);

/** Waits for this many matches. A large multi-instance starts its iterations in batches, after the response. */
export async function untilCount(list: string, filter: object, count: number): Promise<void> {
  await until(
    `there are ${count} ${list}`,
    async () => (await client.count(list, filter)) === count,
  );
}

export const stateOf = async (instance: string): Promise<string> =>
  (await api<{ state: string }>(`/v2/process-instances/${instance}`, undefined, "GET")).state;

/** The variables of one scope, as JSON texts by name. */
export const variablesOf = async (scopeKey: string): Promise<Record<string, string>> =>
  Object.fromEntries((await search("variables", { scopeKey })).map((it) => [it.name, it.value]));

/** Starts an instance with variables as JSON text, for numbers that JavaScript would round. */
export const startWithJson = (process: string, variables: string): Promise<Started> =>
  api("/v2/process-instances", `{"processDefinitionId":"${process}","variables":${variables}}`);

export const setVariables = (scopeKey: string, variables: object): Promise<void> =>
  api(`/v2/element-instances/${scopeKey}/variables`, { variables }, "PUT");
