/** Warns of connector types that nothing serves, at which instances would wait for ever. */
import { useQuery } from "@tanstack/preact-query";
import { useAccess } from "../access/context.ts";
import { get } from "../api/client.ts";
import { Icon } from "../parts/icon.tsx";
import { adviceFor, type Connector } from "./unserved.ts";

/** The change stream does not report that a runtime has started or stopped. */
const POLL_MS = 10_000;

interface Props {
  definition: string;
  process: string;
  /** Limits the notices to these elements. */
  elements?: ReadonlySet<string>;
}

/** Shows nothing if the request fails: the page is complete without it. */
export function ConnectorNotices({ definition, process, elements }: Props) {
  const canRead = useAccess().canProcess("READ_PROCESS_DEFINITION", process);
  const { data } = useQuery({
    queryKey: ["connectors", definition],
    queryFn: ({ signal }) =>
      get<{ items: Connector[] }>(`/v2/process-definitions/${definition}/connectors`, signal)
        .then((it) => it.items)
        // A failed query would raise the banner about incomplete data.
        .catch(() => null),
    enabled: canRead && elements?.size !== 0,
    refetchInterval: ({ state }) => state.data?.length !== 0 && POLL_MS,
  });
  return (
    <>
      {adviceFor(data ?? [], elements).map((advice) => (
        <p key={advice} class="told warned" role="status">
          <Icon name="incident" />
          <span>
            {advice.split(/`([^`]+)`/).map((it, at) => (at % 2 ? <code key={at}>{it}</code> : it))}
          </span>
        </p>
      ))}
    </>
  );
}
