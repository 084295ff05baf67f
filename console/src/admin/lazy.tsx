/** Loads the admin pages on first use. */
import { useEffect, useState } from "preact/hooks";
import { Failed, Loading } from "../parts/small.tsx";

let loaded: typeof import("./admin.tsx") | undefined;

export function LazyAdminPage({ section }: { section?: string }) {
  const [module, setModule] = useState(loaded);
  const [error, setError] = useState<unknown>();
  useEffect(() => {
    import("./admin.tsx").then((it) => {
      loaded = it;
      setModule(it);
    }, setError);
  }, []);
  if (module) return <module.AdminPage section={section} />;
  return error ? <Failed error={error}>Reload the page.</Failed> : <Loading />;
}
