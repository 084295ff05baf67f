/** Requests that read, start and end the session. */

import { BASE } from "../address.ts";
import { call, Refusal } from "../api/client.ts";
import type { Logout } from "../api/schema.ts";
import { tabStorage } from "../storage.ts";
import type { Rights, Session } from "./access.ts";

export const SESSION_QUERY = ["session"] as const;

/** Tabs share the session cookie, so they notify each other of `login` and `logout`. */
export const otherTabs = new BroadcastChannel("skep-session");

export const needsLogin = (session: Session): boolean =>
  session.authentication !== "none" && session.user === null;

export async function readSession(
  signal?: AbortSignal,
): Promise<{ session: Session; rights?: Rights }> {
  const options = { signal, isSessionRequest: true };
  const session = await call<Session>("GET", "/console/api/session", options);
  if (session.authentication === "none" || session.user === null) return { session };
  return { session, rights: await call<Rights>("GET", "/console/api/rights", options) };
}

export async function logIn(username: string, password: string): Promise<void> {
  const body = new URLSearchParams({ username, password });
  try {
    await call("POST", "/login", { body, isSessionRequest: true });
  } catch (error) {
    const isWrong = error instanceof Refusal && error.status === 401;
    throw isWrong ? new Error("The username or password is wrong.") : error;
  }
}

/** Ends with a page load, which discards everything that the user has loaded. */
export async function logOut(removeDrafts: () => void): Promise<void> {
  const provider = await call<Logout | undefined>("POST", "/logout", {
    isSessionRequest: true,
  });
  removeDrafts();
  tabStorage.clear();
  otherTabs.postMessage("logout");
  location.assign(provider && /^https?:\/\//i.test(provider.url) ? provider.url : BASE);
}

/** Discards the previous user's data and drafts. */
export function reset(): void {
  tabStorage.clear();
  location.reload();
}
