/**
 * "Something changed": a stream of keys, after which a page repeats its ordinary requests. It may be lost at any
 * time; then pages ask every few seconds until it is back.
 */
import { useEffect, useRef, useState } from "preact/hooks";

/** How often a page asks when no stream tells it. */
const POLL_MS = 5_000;

/** Pause between two rounds of requests, however much changes: each has to end before the next begins. */
const PAUSE_MS = 1_000;

interface Watched {
  instances?: readonly string[];
  definitions?: readonly string[];
  /** Pages that ask much take longer pauses. */
  pauseMs?: number;
}

const streams = new EventTarget();
let lost = 0;

function lose(change: 1 | -1): void {
  lost += change;
  streams.dispatchEvent(new Event("change"));
}

/** Calls back after each change of what is watched; without keys, after any change. */
export function useLive(watched: Watched, changed: () => unknown): void {
  const latest = useRef(changed);
  latest.current = changed;
  const keys = (list?: readonly string[]) => [...new Set(list)].sort().slice(0, 500).join(",");
  const [instances, definitions] = [keys(watched.instances), keys(watched.definitions)];
  useEffect(() => {
    const parameters = new URLSearchParams();
    if (instances) parameters.set("instances", instances);
    if (definitions) parameters.set("definitions", definitions);
    const told = paced(() => latest.current(), watched.pauseMs ?? PAUSE_MS);
    const stop = listen(`/console/api/changes?${parameters}`, told.call);
    return () => {
      stop();
      told.cancel();
    };
  }, [instances, definitions, watched.pauseMs]);
}

/** Throttles an action. If it returns a promise, the pause starts when that settles, so slow requests can finish. */
export function paced(
  action: () => unknown,
  pauseMs: number,
): { call: () => void; cancel: () => void } {
  let timer: ReturnType<typeof setTimeout> | undefined;
  let [isBusy, isWanted] = [false, false];
  const end = () => {
    isBusy = false;
    if (isWanted) call();
  };
  const pause = () => {
    timer = setTimeout(end, pauseMs);
  };
  const call = () => {
    isWanted = isBusy;
    if (isBusy) return;
    isBusy = true;
    const result = action();
    if (result instanceof Promise) result.then(pause, pause);
    else pause();
  };
  const cancel = () => {
    isWanted = false;
    clearTimeout(timer);
  };
  return { call, cancel };
}

function listen(address: string, changed: () => void): () => void {
  let source: EventSource | undefined;
  let timer: number | undefined;
  const poll = (isOn: boolean) => {
    if (isOn === (timer !== undefined)) return;
    lose(isOn ? 1 : -1);
    if (isOn) {
      timer = window.setInterval(changed, POLL_MS);
    } else {
      clearInterval(timer);
      timer = undefined;
    }
  };
  const open = () => {
    source = new EventSource(address);
    source.addEventListener("change", changed);
    source.onopen = () => poll(false);
    source.onerror = () => poll(true);
  };
  // A browser has few connections to a server: what nobody sees gives its one back.
  const seen = () => {
    source?.close();
    poll(false);
    if (document.hidden) return;
    open();
    changed();
  };
  document.addEventListener("visibilitychange", seen);
  if (!document.hidden) open();
  return () => {
    document.removeEventListener("visibilitychange", seen);
    source?.close();
    poll(false);
  };
}

/** Whether changes are told at once. */
export function useIsLive(): boolean {
  const [isLive, setIsLive] = useState(lost === 0);
  useEffect(() => {
    const told = () => setIsLive(lost === 0);
    streams.addEventListener("change", told);
    return () => streams.removeEventListener("change", told);
  }, []);
  return isLive;
}
