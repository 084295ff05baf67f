/** Loads a component's code on first use. */
import type { ComponentType } from "preact";
import { useEffect, useState } from "preact/hooks";
import { LoadingOrFailed } from "./small.tsx";

export function lazy<P extends object>(load: () => Promise<ComponentType<P>>): ComponentType<P> {
  let Loaded: ComponentType<P> | undefined;
  return (props: P) => {
    const [, setIsLoaded] = useState(false);
    const [error, setError] = useState<unknown>();
    useEffect(() => {
      if (Loaded) return setIsLoaded(true);
      load().then((it) => {
        Loaded = it;
        setIsLoaded(true);
      }, setError);
    }, []);
    if (Loaded) return <Loaded {...props} />;
    return <LoadingOrFailed error={error}>Reload the page.</LoadingOrFailed>;
  };
}
