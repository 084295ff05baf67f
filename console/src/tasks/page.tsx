/** Loads the inbox on first use. */
import { useEffect, useState } from "preact/hooks";
import { Failed, Loading } from "../parts/small.tsx";

let loaded: typeof import("./inbox.tsx") | undefined;

export function TasksPage({ task }: { task?: string }) {
  const [module, setModule] = useState(loaded);
  const [error, setError] = useState<unknown>();
  useEffect(() => {
    import("./inbox.tsx").then((it) => {
      loaded = it;
      setModule(it);
    }, setError);
  }, []);
  if (module) return <module.Inbox task={task} />;
  return error ? <Failed error={error}>Reload the page.</Failed> : <Loading />;
}
