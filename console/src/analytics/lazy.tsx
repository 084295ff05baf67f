/** Loads the analytics page on first use. */
import { useQuery } from "@tanstack/preact-query";
import { Failed, Loading } from "../parts/small.tsx";

export function LazyAnalyticsPage() {
  const { data: Page, error } = useQuery({
    queryKey: ["module", "analytics"],
    queryFn: async () => (await import("./analytics.tsx")).AnalyticsPage,
    staleTime: "static",
  });
  if (Page) return <Page />;
  return error ? <Failed error={error}>Reload the page.</Failed> : <Loading />;
}
