/** The pages that the header leads to. */
import type { Access } from "./access/access.ts";
import { useAccess } from "./access/context.ts";
import { canOpen } from "./access/pages.ts";
import { address } from "./address.ts";
import { Menu } from "./parts/menu.tsx";

/** A page without a group has a link of its own. */
export const PLACES = [
  { path: "instances", title: "Instances", keys: "g i", group: "" },
  { path: "incidents", title: "Incidents", keys: "g n", group: "" },
  { path: "tasks", title: "Tasks", keys: "g t", group: "" },
  { path: "processes", title: "Processes", keys: "g p", group: "Models" },
  { path: "decisions", title: "Decisions", keys: "g d", group: "Models" },
  { path: "analytics", title: "Analytics", keys: "g s", group: "Models" },
  { path: "events", title: "Events", keys: "g e", group: "System" },
  { path: "operations", title: "Operations", keys: "g o", group: "System" },
  { path: "job-limits", title: "Job limits", keys: "g l", group: "System" },
  { path: "cluster", title: "Cluster", keys: "g c", group: "System" },
  { path: "admin", title: "Admin", keys: "g a", group: "System" },
] as const;

/** With this many pages or fewer, each has a link of its own. */
const UNGROUPED_MAX = 5;

/** The pages of this user. Without authentication, Admin is reached only by its URL. */
export const placesOf = (access: Access) =>
  PLACES.filter(({ path }) => canOpen(access, path) && (path !== "admin" || access.session.user));

export function Navigation({ current }: { current: string | undefined }) {
  const places = placesOf(useAccess());
  const link = ({ path, title }: (typeof places)[number]) => (
    <a key={path} href={address([path])} aria-current={current === path ? "page" : undefined}>
      {title}
    </a>
  );
  const groups = Map.groupBy(places, (it) => (places.length > UNGROUPED_MAX ? it.group : ""));
  return (
    <nav aria-label="Main" class={places.length === 1 ? "single" : undefined}>
      {[...groups].map(([group, members]) =>
        group === "" || members.length === 1 ? (
          members.map(link)
        ) : (
          <Menu key={group} title={group} isCurrent={members.some((it) => it.path === current)}>
            {members.map(link)}
          </Menu>
        ),
      )}
    </nav>
  );
}
