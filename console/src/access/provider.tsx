/** Loads the session and keeps it current. An expired session covers the page with the login but keeps it mounted. */
import { useQuery, useQueryClient } from "@tanstack/preact-query";
import type { ComponentChildren } from "preact";
import { useEffect, useMemo, useRef } from "preact/hooks";
import { gate } from "../api/client.ts";
import { paced } from "../api/live.ts";
import { Failed } from "../parts/small.tsx";
import { Access } from "./access.ts";
import { AccessContext, LockContext } from "./context.ts";
import { LoginDialog, LoginPage } from "./login.tsx";
import { needsLogin, otherTabs, readSession, reset, SESSION_QUERY } from "./session.ts";
import "./access.css";

/** How long a granted or revoked right may go unnoticed on an open page. */
const REFRESH_MS = 30_000;
/** Pause after a failed refresh, and between refreshes that 401 and 403 responses cause. */
const RETRY_MS = 2_000;

export function SessionProvider({ children }: { children: ComponentChildren }) {
  const client = useQueryClient();
  const { data, error, failureReason, refetch, dataUpdatedAt, errorUpdatedAt } = useQuery({
    queryKey: SESSION_QUERY,
    queryFn: ({ signal }) => readSession(signal),
    refetchInterval: ({ state }) =>
      state.error ? RETRY_MS : state.data?.rights !== undefined && REFRESH_MS,
    refetchOnWindowFocus: "always",
  });
  const current = useMemo(
    () => (data && !needsLogin(data.session) ? new Access(data.session, data.rights) : undefined),
    [data],
  );
  const shown = useRef<Access>(undefined);
  const isOtherUser =
    current !== undefined &&
    shown.current !== undefined &&
    current.session.user?.id !== shown.current.session.user?.id;
  if (current && !isOtherUser) shown.current = current;
  const isLocked = current === undefined || isOtherUser;

  useEffect(() => {
    if (isOtherUser) reset();
    if (isLocked) gate.close();
    else gate.open();
  }, [isLocked, isOtherUser, dataUpdatedAt, errorUpdatedAt]);

  const isFirst = useRef(true);
  useEffect(() => {
    if (!current) return;
    if (current.session.user) otherTabs.postMessage("login");
    // Search results depend on the rights, and nothing was refreshed while the page was locked.
    if (!isFirst.current) client.invalidateQueries({ queryKey: ["changing"] });
    isFirst.current = false;
  }, [client, current]);

  useEffect(() => {
    const refresh = paced(refetch, RETRY_MS);
    const notified = ({ data }: MessageEvent) => (data === "logout" ? reset() : refetch());
    gate.addEventListener("denied", refresh.call);
    otherTabs.addEventListener("message", notified);
    return () => {
      gate.removeEventListener("denied", refresh.call);
      otherTabs.removeEventListener("message", notified);
      refresh.cancel();
    };
  }, [refetch]);

  if (!data) return <Failed error={error ?? failureReason} />;
  if (!shown.current) return <LoginPage session={data.session} />;
  return (
    <AccessContext.Provider value={shown.current}>
      <LockContext.Provider value={isLocked}>{children}</LockContext.Provider>
      {isLocked && <LoginDialog session={data.session} username={shown.current.session.user?.id} />}
    </AccessContext.Provider>
  );
}
