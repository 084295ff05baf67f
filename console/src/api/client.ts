/** Requests to the server that the page came from. */
import { PREFIX } from "../base-path.ts";

/** The server said no, and why. */
export class Refusal extends Error {
  constructor(
    readonly status: number,
    readonly title: string,
    detail: string,
  ) {
    super(detail);
  }
}

/** Nobody answers, or not as Skep does. */
export class Unreachable extends Error {
  constructor(cause?: unknown) {
    super("The server is unreachable. Your input is kept, and the page reconnects automatically.", {
      cause,
    });
  }
}

/** Whether the last request was answered; the frame shows it. */
export const reach = new (class extends EventTarget {
  lostSince: Date | null = null;

  heard(isThere: boolean): void {
    if (isThere === (this.lostSince === null)) return;
    this.lostSince = isThere ? null : new Date();
    this.dispatchEvent(new Event("change"));
  }
})();

/**
 * Holds requests back while there is no session. A 401 closes it; a 401 or 403 dispatches `denied`, so that the
 * session is read again.
 */
export const gate = new (class extends EventTarget {
  opened: Promise<void> | undefined;
  private release: (() => void) | undefined;

  close(): void {
    this.opened ??= new Promise((resolve) => {
      this.release = resolve;
    });
  }

  open(): void {
    this.release?.();
    this.opened = undefined;
  }
})();

/** JSON that is sent as it is: numbers in variables may have more digits than JavaScript's. */
export class Raw {
  constructor(readonly text: string) {}
}

interface Options {
  body?: unknown;
  signal?: AbortSignal | undefined;
  /** Reads, starts or ends the session, and so bypasses the gate. */
  isSessionRequest?: boolean;
}

/** Sends a request and reads its answer. */
export async function call<T>(method: string, path: string, options: Options = {}): Promise<T> {
  const text = await callForText(method, path, options);
  return (text === "" ? undefined : JSON.parse(text)) as T;
}

/** The same for answers that are no JSON. */
export async function callForText(
  method: string,
  path: string,
  options: Options = {},
): Promise<string> {
  return (await request(method, path, options)).text();
}

/** Returns a successful response with its body unread. */
export async function request(method: string, path: string, options: Options): Promise<Response> {
  if (gate.opened && !options.isSessionRequest) await gate.opened;
  const response = await send(method, path, options);
  if (response.ok) return response;
  if (!options.isSessionRequest && (response.status === 401 || response.status === 403)) {
    if (response.status === 401) gate.close();
    gate.dispatchEvent(new Event("denied"));
  }
  throw refusal(response, await response.text());
}

async function send(method: string, path: string, { body, signal }: Options): Promise<Response> {
  const request: RequestInit = {
    method,
    headers: {
      accept: "application/json, text/xml;q=0.9, */*;q=0.1",
      // The server then omits the Basic challenge, which would open the browser's own login prompt.
      "x-requested-with": "fetch",
    },
  };
  if (signal) request.signal = signal;
  if (body instanceof FormData || body instanceof URLSearchParams) {
    request.body = body;
  } else if (body !== undefined) {
    request.headers = { ...request.headers, "content-type": "application/json" };
    request.body = body instanceof Raw ? body.text : JSON.stringify(body);
  }
  try {
    const response = await fetch(PREFIX + path, request);
    reach.heard(true);
    return response;
  } catch (error) {
    if (signal?.aborted) throw error;
    reach.heard(false);
    throw new Unreachable(error);
  }
}

function refusal(response: Response, text: string): Refusal {
  try {
    const problem = JSON.parse(text) as { title?: string; detail?: string };
    return new Refusal(response.status, problem.title ?? "", problem.detail ?? text);
  } catch {
    return new Refusal(
      response.status,
      response.statusText,
      text.slice(0, 500) || `The server responded with status ${response.status}.`,
    );
  }
}

export const get = <T>(path: string, signal?: AbortSignal): Promise<T> =>
  call<T>("GET", path, signal ? { signal } : {});

/** Like `get`, but a 404 gives `null`. */
export const getIfExists = <T>(path: string, signal: AbortSignal): Promise<T | null> =>
  get<T>(path, signal).catch((error: unknown) => {
    if (error instanceof Refusal && error.status === 404) return null;
    throw error;
  });

export const post = <T = void>(
  path: string,
  body: unknown = {},
  signal?: AbortSignal,
): Promise<T> => call<T>("POST", path, signal ? { body, signal } : { body });
