/** The frame of all pages, and which page an address shows. */

import type { ComponentChildren } from "preact";
import { useEffect, useErrorBoundary, useState } from "preact/hooks";
import { useAccess } from "./access/context.ts";
import { lacking } from "./access/denial.ts";
import { canOpen, isPageId, missingFor } from "./access/pages.ts";
import { CurrentUser, ExposedBanner } from "./access/user.tsx";
import { address, BASE, go, type Place, usePlace } from "./address.ts";
import { reach } from "./api/client.ts";
import { useIsLive } from "./api/live.ts";
import { ClockBanner } from "./cluster/clock.tsx";
import { HealthBanner } from "./cluster/health.tsx";
import { CorrectionHost } from "./correction/host.tsx";
import { moment } from "./format.ts";
import { HomePage } from "./home/page.tsx";
import { InstancesPage } from "./instances/page.tsx";
import { KEYS, useKeys } from "./keys.ts";
import { Navigation, PLACES, placesOf } from "./navigation.tsx";
import { Dialog } from "./parts/dialog.tsx";
import { lazy } from "./parts/lazy.tsx";
import { useListener } from "./parts/listener.ts";
import { SearchBanner } from "./parts/searching.tsx";
import { Button, Nothing, Pairs } from "./parts/small.tsx";
import { useZone, ZoneSwitch } from "./parts/zone.tsx";
import { SearchField } from "./search/field.tsx";

// `build/sizes.test.ts` limits the JavaScript of the first page.
const AdminPage = lazy(async () => (await import("./admin/admin.tsx")).AdminPage);
const AnalyticsPage = lazy(async () => (await import("./analytics/analytics.tsx")).AnalyticsPage);
const ClusterPage = lazy(async () => (await import("./cluster/page.tsx")).ClusterPage);
const DecisionPage = lazy(async () => (await import("./decisions/page.tsx")).DecisionPage);
const DecisionsPage = lazy(async () => (await import("./decisions/list.tsx")).DecisionsPage);
const EditorPage = lazy(async () => (await import("./editor/page.tsx")).EditorPage);
const EventsPage = lazy(async () => (await import("./events/page.tsx")).EventsPage);
const IncidentsPage = lazy(async () => (await import("./incidents/page.tsx")).IncidentsPage);
const InstancePage = lazy(async () => (await import("./instance/page.tsx")).InstancePage);
const JobLimitsPage = lazy(async () => (await import("./job-limits/page.tsx")).JobLimitsPage);
const OperationList = lazy(async () => (await import("./operations/list.tsx")).OperationList);
const OperationPage = lazy(async () => (await import("./operations/page.tsx")).OperationPage);
const ProcessesPage = lazy(async () => (await import("./processes/page.tsx")).ProcessesPage);
const TasksPage = lazy(async () => (await import("./tasks/page.tsx")).TasksPage);

const VersionsPage = lazy(async () => (await import("./versions/versions.tsx")).VersionsPage);

/** Pages by the first part of their path, alone and with a key behind it. */
const PAGES: Record<
  string,
  { title: string; list?: () => ComponentChildren; one?: (key: string) => ComponentChildren }
> = {
  instances: {
    title: "Instances",
    list: () => <InstancesPage />,
    one: (key) => <InstancePage key={key} instance={key} />,
  },
  incidents: { title: "Incidents", list: () => <IncidentsPage /> },
  events: {
    title: "Events",
    list: () => <EventsPage />,
    one: (section) => <EventsPage section={section} />,
  },
  tasks: { title: "Tasks", list: () => <TasksPage />, one: (key) => <TasksPage task={key} /> },
  processes: { title: "Processes", list: () => <ProcessesPage /> },
  versions: { title: "Versions", list: () => <VersionsPage /> },
  decisions: {
    title: "Decisions",
    list: () => <DecisionsPage />,
    one: (key) => <DecisionPage key={key} decision={key} />,
  },
  operations: {
    title: "Batch operations",
    list: () => <OperationList />,
    one: (key) => <OperationPage operation={key} />,
  },
  "job-limits": { title: "Job limits", list: () => <JobLimitsPage /> },
  editor: { title: "Editor", list: () => <EditorPage /> },
  cluster: { title: "Cluster", list: () => <ClusterPage /> },
  analytics: { title: "Analytics", list: () => <AnalyticsPage /> },
  admin: {
    title: "Admin",
    list: () => <AdminPage />,
    one: (section) => <AdminPage section={section} />,
  },
  "logged-in": {
    title: "Logged in",
    list: () => <Nothing>You are logged in. Close this tab and continue in the other.</Nothing>,
  },
};

export function App() {
  const place = usePlace();
  // Renders every page again when the time zone changes.
  useZone();
  const [showsKeys, setShowsKeys] = useState(false);
  const places = placesOf(useAccess());
  const isOffered = (keys: string) =>
    places.some((it) => it.keys === keys) || !PLACES.some((it) => it.keys === keys);
  const to = (path: string) => () => go(address([path]));
  useKeys({
    "?": () => setShowsKeys(true),
    "g h": () => go(address([])),
    ...Object.fromEntries(places.map(({ keys, path }) => [keys, to(path)])),
  });
  return (
    <>
      <a class="skip" href="#main">
        Skip to content
      </a>
      <Bar place={place} onKeys={() => setShowsKeys(true)} />
      <ExposedBanner />
      <Lost />
      <HealthBanner />
      <ClockBanner />
      <SearchBanner />
      <main id="main" tabIndex={-1}>
        <Caught key={place.path.join("/")}>
          <Page place={place} />
        </Caught>
      </main>
      <CorrectionHost />
      {showsKeys && (
        <Dialog title="Keyboard shortcuts" onClose={() => setShowsKeys(false)}>
          <Pairs
            of={KEYS.filter(([keys]) => isOffered(keys)).map(([keys, what]) => [
              <kbd key={keys}>{keys}</kbd>,
              what,
            ])}
          />
          <p>
            <a href={`${BASE}/licences.txt`}>Third-party licences</a>
          </p>
        </Dialog>
      )}
    </>
  );
}

function Page({ place: { path } }: { place: Place }) {
  const [first, key, ...rest] = path;
  const access = useAccess();
  const page = PAGES[first ?? ""];
  const show = key === undefined ? page?.list : page?.one;
  useEffect(() => {
    document.title = page ? `${page.title}${key === undefined ? "" : ` ${key}`} – Skep` : "Skep";
  }, [page, key]);
  if (first === undefined) return canOpen(access, "instances") ? <HomePage /> : <Landing />;
  if (!show || rest.length > 0) {
    return (
      <Nothing>
        Page not found. <a href={address([])}>Go to the home page</a>
      </Nothing>
    );
  }
  const missing = isPageId(first) && missingFor(access, first);
  if (missing) return <Nothing>{lacking(missing)}</Nothing>;
  return <>{key === undefined ? page?.list?.() : page?.one?.(key)}</>;
}

/** Redirects a user who may not see the start page to their first page. */
function Landing() {
  const first = placesOf(useAccess())[0]?.path;
  useEffect(() => {
    if (first) go(address([first]), "replace");
  }, [first]);
  if (first) return null;
  return (
    <Nothing>
      You have no access to any page. An administrator can give you a role, or the permission ACCESS
      on COMPONENT "operate", "tasklist" or "admin" together with a permission to read.
    </Nothing>
  );
}

function Bar({ place, onKeys }: { place: Place; onKeys: () => void }) {
  const isLive = useIsLive();
  const access = useAccess();
  return (
    <header class="bar">
      <a
        class="home"
        href={address([])}
        aria-current={place.path.length === 0 ? "page" : undefined}
      >
        <img src={`${BASE}/skep.svg`} alt="" width="22" height="22" /> Skep
      </a>
      <Navigation current={place.path[0]} />
      {canOpen(access, "instances") && <SearchField />}
      {!isLive && canOpen(access, "instances") && (
        <span class="quiet" title="Live updates are unavailable. The page polls every 5 s.">
          ○ Polling
        </span>
      )}
      <ZoneSwitch />
      <Button
        class="bare shortcuts"
        aria-label="Keyboard shortcuts"
        title="Keyboard shortcuts (?)"
        onClick={onKeys}
      >
        ?
      </Button>
      <CurrentUser />
    </header>
  );
}

/** The server is gone: says since when. Pages keep what they show. */
function Lost() {
  const [since, setSince] = useState(reach.lostSince);
  useListener(reach, "change", () => setSince(reach.lostSince));
  if (!since) return null;
  return (
    <p class="lost" role="alert">
      The server has been unreachable since {moment(since)}. This page may be out of date; it
      reconnects automatically.
    </p>
  );
}

/** A fault of a page stays in it. */
function Caught({ children }: { children: ComponentChildren }) {
  const [error, reset] = useErrorBoundary((caught) => console.error(caught));
  if (!error) return <>{children}</>;
  return (
    <div class="nothing" role="alert">
      <p>This page failed to render: {String((error as Error).message ?? error)}</p>
      <Button onClick={reset}>Try again</Button>
    </div>
  );
}
