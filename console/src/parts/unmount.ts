/** Ends the requests that a component has started outside a query. */
import { useEffect, useMemo } from "preact/hooks";

/** A signal that is aborted when the component is unmounted. */
export function useUnmountSignal(): AbortSignal {
  const controller = useMemo(() => new AbortController(), []);
  useEffect(() => () => controller.abort(), [controller]);
  return controller.signal;
}
