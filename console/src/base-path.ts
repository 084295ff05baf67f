/** The path prefix under which a proxy serves this server: empty, or like `/skep`. */

const CONSOLE = "/console";

/** The server writes its prefix into the page. Unit tests have no page. */
const written = globalThis.document?.querySelector<HTMLMetaElement>('meta[name="console-path"]');

export const PREFIX = written?.content.slice(0, -CONSOLE.length) ?? "";

/** Adds the prefix to the address of a page that was opened past the proxy. */
export function restorePrefix(): void {
  if (location.pathname.startsWith(PREFIX + CONSOLE)) return;
  history.replaceState(null, "", PREFIX + location.pathname + location.search + location.hash);
}
