/** Gives components the current user's rights. */
import { createContext } from "preact";
import { useContext } from "preact/hooks";
import type { Access } from "./access.ts";

export const AccessContext = createContext<Access | undefined>(undefined);

/** True while the session has expired and the login covers the page. */
export const LockContext = createContext(false);

export function useAccess(): Access {
  const access = useContext(AccessContext);
  if (!access) throw new Error("useAccess needs a SessionProvider");
  return access;
}

export const useIsLocked = (): boolean => useContext(LockContext);
