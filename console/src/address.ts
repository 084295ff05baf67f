/**
 * The address is the state: what is shown, filtered, selected and open stands in it, so that it can be sent to
 * somebody, bookmarked and loaded anew.
 */
import { useEffect, useState } from "preact/hooks";
import { PREFIX } from "./base-path.ts";

export const BASE = `${PREFIX}/console`;

export interface Place {
  /** Parts of the path below the console's own. */
  readonly path: readonly string[];
  readonly query: URLSearchParams;
}

export type Query = Record<string, string | readonly string[] | undefined>;

const moves = new EventTarget();

/** Where the browser is. */
export function here(): Place {
  const path = location.pathname.slice(BASE.length).split("/").filter(Boolean).map(decoded);
  return { path, query: new URLSearchParams(location.search) };
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** The address of a page; parameters without a value are left out. */
export function address(path: readonly string[], query: Query = {}): string {
  const parameters = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    for (const one of typeof value === "string" ? [value] : (value ?? [])) {
      if (one !== "") parameters.append(name, one);
    }
  }
  const text = parameters.toString();
  const place = [BASE, ...path.map(encodeURIComponent)].join("/");
  return text === "" ? place : `${place}?${text}`;
}

/** Goes to an address of the console without loading the page. */
export function go(to: string, how: "push" | "replace" = "push"): void {
  if (how === "push") history.pushState(null, "", to);
  else history.replaceState(null, "", to);
  moves.dispatchEvent(new Event("move"));
}

/** The same page with some parameters changed. */
export function changed(changes: Query): string {
  const { path, query } = here();
  const all: Query = {};
  for (const name of new Set(query.keys())) all[name] = query.getAll(name);
  return address(path, { ...all, ...changes });
}

/** Changes parameters where the browser is. A filter that is typed needs no entry in the history for each letter. */
export function change(changes: Query, how: "push" | "replace" = "replace"): void {
  go(changed(changes), how);
}

/** The place, always current. */
export function usePlace(): Place {
  const [place, setPlace] = useState(here);
  const [initial] = useState(location.href);
  useEffect(() => {
    const moved = () => setPlace(here());
    moves.addEventListener("move", moved);
    addEventListener("popstate", moved);
    // A child's effect runs first and may have redirected already.
    if (location.href !== initial) moved();
    return () => {
      moves.removeEventListener("move", moved);
      removeEventListener("popstate", moved);
    };
  }, []);
  return place;
}

/** Ordinary links work everywhere; a plain click on one within the console does not load the page anew. */
export function followLinks(root: HTMLElement): void {
  root.addEventListener("click", (event) => {
    if (event.defaultPrevented || event.button !== 0) return;
    if (event.metaKey || event.ctrlKey || event.shiftKey || event.altKey) return;
    const link = (event.target as Element | null)?.closest("a");
    if (link?.target !== "" || link.hasAttribute("download")) return;
    const to = new URL(link.href, location.href);
    const isOurs = to.pathname === BASE || to.pathname.startsWith(`${BASE}/`);
    if (to.origin !== location.origin || !isOurs || isFile(to.pathname)) return;
    event.preventDefault();
    const from = location.pathname;
    go(to.pathname + to.search);
    if (to.pathname !== from) scrollTo(0, 0);
  });
}

function isFile(path: string): boolean {
  return path.startsWith(`${BASE}/api/`) || /\.[a-z]+$/.test(path);
}
