/** Subscribes a component to events from outside the page's elements. */
import { useEffect } from "preact/hooks";

/** Listens while the component is mounted, with the listener of its first render. */
export function useListener<E extends Event>(
  target: EventTarget,
  type: string,
  listener: (event: E) => unknown,
): void {
  useEffect(() => {
    target.addEventListener(type, listener as EventListener);
    return () => target.removeEventListener(type, listener as EventListener);
  }, [target, type]);
}
