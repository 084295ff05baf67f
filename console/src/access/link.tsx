/** A link to another page, or only its text if the user may not open that page. */
import type { ComponentChildren } from "preact";
import { address, type Query } from "../address.ts";
import { useAccess } from "./context.ts";
import { canOpen, type PageId } from "./pages.ts";

interface Props {
  to: readonly [PageId, ...string[]];
  query?: Query;
  children: ComponentChildren;
}

export function PageLink({ to, query, children }: Props) {
  if (!canOpen(useAccess(), to[0])) return <span>{children}</span>;
  return <a href={address(to, query)}>{children}</a>;
}

interface TaskProps {
  taskKey: string;
  process: string;
  children: ComponentChildren;
}

/** A user may open the page of tasks, and yet read none of this process. */
export function UserTaskLink({ taskKey, process, children }: TaskProps) {
  const access = useAccess();
  const canRead = access.canProcess("READ_USER_TASK", process) || access.canAny("USER_TASK:READ");
  return canRead ? (
    <PageLink to={["tasks", taskKey]}>{children}</PageLink>
  ) : (
    <span>{children}</span>
  );
}
