/** Collects the errors of all pages, so that none goes unreported. */
import type { BrowserContext, ConsoleMessage } from "playwright-core";

/** Not anchored, because a server may have a base path. */
const API = /\/(v2|console\/api|login|logout|oauth2)(\/|$)/;

/** The error lists of the browser contexts that have not been closed. */
const watched = new Set<string[]>();

/**
 * Chromium logs every failed request. Rejections of the API and lost connections are the page's job to handle; a missing
 * script, style or image is an error.
 */
function isExpected(message: ConsoleMessage): boolean {
  const text = message.text();
  if (!text.startsWith("Failed to load resource")) return false;
  return text.includes("net::ERR_") || API.test(new URL(message.location().url).pathname);
}

/** Returns a list that collects exceptions, unhandled rejections, logged errors and internal server errors. */
export function watchPageErrors(context: BrowserContext): string[] {
  const errors: string[] = [];
  watched.add(errors);
  context.on("weberror", (it) => errors.push(it.error().stack || it.error().message));
  context.on("console", (it) => {
    if (it.type() !== "error" || isExpected(it)) return;
    errors.push(`${it.text()} (${it.location().url})`);
  });
  context.on("response", (it) => {
    // A response that a test has mocked has no date.
    if (it.status() === 500 && "date" in it.headers()) errors.push(`HTTP 500 from ${it.url()}`);
  });
  return errors;
}

function throwAny(errors: readonly string[]): void {
  if (errors.length > 0) throw new Error(`page errors: ${errors.join("\n")}`);
}

/** Stops watching a closed context, and throws its errors. */
export function closePageErrors(errors: string[]): void {
  watched.delete(errors);
  throwAny(errors.splice(0));
}

/** Throws the errors that open pages have had since the last check. */
export function checkPageErrors(): void {
  throwAny([...watched].flatMap((it) => it.splice(0)));
}
