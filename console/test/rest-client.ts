/** A client of the REST API of one server. */

export interface Started {
  processInstanceKey: string;
}

export interface Job {
  jobKey: string;
  processInstanceKey: string;
  variables: Record<string, unknown>;
}

/** The largest page that a search returns. */
const PAGE_MAX = 10_000;

/** A body is a form, JSON text, or a value to serialize. */
function encoded(body: unknown): { body?: string | FormData; headers?: object } {
  if (body === undefined) return {};
  if (body instanceof FormData) return { body };
  const headers = { "content-type": "application/json" };
  return { body: typeof body === "string" ? body : JSON.stringify(body), headers };
}

export class RestClient {
  constructor(
    readonly url: string,
    private readonly headers: Record<string, string> = {},
  ) {}

  async request<T = unknown>(method: string, path: string, body?: unknown): Promise<T> {
    const text = await this.text(method, path, body);
    return (text === "" ? undefined : JSON.parse(text)) as T;
  }

  async text(method: string, path: string, body?: unknown): Promise<string> {
    const content = encoded(body);
    const headers = { ...this.headers, ...content.headers };
    const response = await fetch(`${this.url}${path}`, { ...content, method, headers });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return text;
  }

  async deploy(files: Record<string, string>, tenantId?: string): Promise<void> {
    const form = new FormData();
    if (tenantId !== undefined) form.append("tenantId", tenantId);
    for (const [name, content] of Object.entries(files)) {
      form.append("resources", new Blob([content]), name);
    }
    await this.request("POST", "/v2/deployments", form);
  }

  /** `more` holds further fields of the request, such as `businessId`. */
  start(processDefinitionId: string, variables: object = {}, more: object = {}): Promise<Started> {
    const body = { processDefinitionId, variables, ...more };
    return this.request("POST", "/v2/process-instances", body);
  }

  /** Activates up to 100 jobs, without waiting for new ones. */
  async activate(type: string): Promise<Job[]> {
    const body = { type, timeout: 60_000, maxJobsToActivate: 100, requestTimeout: -1 };
    return (await this.request<{ jobs: Job[] }>("POST", "/v2/jobs/activation", body)).jobs;
  }

  async complete({ jobKey }: Job, variables: object = {}): Promise<void> {
    await this.request("POST", `/v2/jobs/${jobKey}/completion`, { variables });
  }

  /** Fails a job without retries, which raises an incident. */
  async fail({ jobKey }: Job, errorMessage: string): Promise<void> {
    await this.request("POST", `/v2/jobs/${jobKey}/failure`, { retries: 0, errorMessage });
  }

  async search<T = Record<string, string>>(list: string, filter: object = {}): Promise<T[]> {
    const body = { filter, page: { limit: PAGE_MAX } };
    return (await this.request<{ items: T[] }>("POST", `/v2/${list}/search`, body)).items;
  }

  /** The number of matches. The server stops counting at 10 000. */
  async count(list: string, filter: object = {}): Promise<number> {
    type Found = { page: { totalItems: number } };
    const body = { filter, page: { limit: 1 } };
    return (await this.request<Found>("POST", `/v2/${list}/search`, body)).page.totalItems;
  }
}
