/** Loads the inbox on first use. */
import { lazy } from "../parts/lazy.tsx";

export const TasksPage = lazy(async () => (await import("./inbox.tsx")).Inbox);
