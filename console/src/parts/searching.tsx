/** A banner for every page: a search is still running, or is not updated because it was slow. */
import { type Query, useQueryClient } from "@tanstack/preact-query";
import { useEffect, useState } from "preact/hooks";
import { awaitedSince, isManual, SLOW_MS } from "../api/slow.ts";
import { Button } from "./small.tsx";

export function SearchBanner() {
  const client = useQueryClient();
  const [state, setState] = useState<"searching" | "manual">();
  useEffect(() => {
    const cache = client.getQueryCache();
    let timer: number | undefined;
    const update = () => {
      clearTimeout(timer);
      const searches = cache.findAll({ type: "active" });
      const since = Math.min(...searches.map((it) => awaitedSince(it) ?? Infinity));
      const leftMs = since + SLOW_MS - performance.now();
      if (leftMs > 0 && leftMs < Infinity) timer = window.setTimeout(update, leftMs);
      setState(leftMs <= 0 ? "searching" : searches.some(isManual) ? "manual" : undefined);
    };
    const unsubscribe = cache.subscribe(update);
    update();
    return () => {
      unsubscribe();
      clearTimeout(timer);
    };
  }, [client]);
  const again = () => {
    // The button is about to disappear.
    document.getElementById("main")?.focus();
    client.refetchQueries({ type: "active", predicate: (it: Query) => isManual(it) });
  };
  // A screen reader announces only the changes of a live region that was there before.
  return (
    <div aria-live="polite">
      {state === "searching" && (
        <p class="lost">
          <b>Still searching…</b> The results on this page are not complete yet. To stop, change the
          filter or leave the page.
        </p>
      )}
      {state === "manual" && (
        <p class="lost">
          This search is slow, so its results are not updated automatically.{" "}
          <Button onClick={again}>Search again</Button>
        </p>
      )}
    </div>
  );
}
