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
