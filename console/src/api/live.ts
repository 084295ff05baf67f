/**
 * "Something changed": a stream of keys, after which a page repeats its ordinary requests. It may be lost at any
 * time; then pages ask every few seconds until it is back.
 */
import { useEffect, useRef, useState } from "preact/hooks";
import { useIsLocked } from "../access/context.ts";
import { useListener } from "../parts/listener.ts";
import { request } from "./client.ts";

/** How often a page asks when no stream tells it. */
const POLL_MS = 5_000;

/** Delay before a lost stream is opened again. */
const RECONNECT_MS = 3_000;

/** Pause between two rounds of requests, however much changes: each has to end before the next begins. */
const PAUSE_MS = 1_000;

interface Watched {
  instances?: readonly string[];
  definitions?: readonly string[];
  /** Pages that ask much take longer pauses. */
  pauseMs?: number;
  /** Polls instead, for data that the stream does not report to this user. */
  isPolled?: boolean;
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
  const isLocked = useIsLocked();
  useEffect(() => {
    if (isLocked) return;
    const parameters = new URLSearchParams();
    if (instances) parameters.set("instances", instances);
    if (definitions) parameters.set("definitions", definitions);
    const told = paced(() => latest.current(), watched.pauseMs ?? PAUSE_MS);
    const stop = watched.isPolled
      ? pollWhileVisible(told.call)
      : listen(`/console/api/changes?${parameters}`, told.call);
    return () => {
      stop();
      told.cancel();
    };
  }, [instances, definitions, watched.pauseMs, watched.isPolled, isLocked]);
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

function pollWhileVisible(changed: () => void): () => void {
  const timer = setInterval(() => document.hidden || changed(), POLL_MS);
  return () => clearInterval(timer);
}

/** Reads server-sent events until the stream ends. `EventSource` cannot send headers and hides a 401. */
export async function readChanges(response: Response, changed: () => void): Promise<void> {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let chunk = await reader?.read(); chunk && !chunk.done; chunk = await reader?.read()) {
    const events = (rest + chunk.value).split("\n\n");
    rest = events.pop() ?? "";
    if (events.some((it) => /^event: change$/m.test(it))) changed();
  }
}

function listen(address: string, changed: () => void): () => void {
  let stream: AbortController | undefined;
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
  const open = async () => {
    stream = new AbortController();
    const { signal } = stream;
    for (let isFirst = true; !signal.aborted; isFirst = false) {
      try {
        const response = await request("GET", address, { signal });
        poll(false);
        if (!isFirst) changed();
        await readChanges(response, changed);
      } catch {
        // Polling takes over, and its requests report the cause.
      }
      if (signal.aborted) return;
      poll(true);
      await new Promise((resolve) => setTimeout(resolve, RECONNECT_MS));
    }
  };
  // A browser has few connections to a server: what nobody sees gives its one back.
  const seen = () => {
    stream?.abort();
    poll(false);
    if (document.hidden) return;
    open();
    changed();
  };
  document.addEventListener("visibilitychange", seen);
  if (!document.hidden) open();
  return () => {
    document.removeEventListener("visibilitychange", seen);
    stream?.abort();
    poll(false);
  };
}

/** Whether changes are told at once. */
export function useIsLive(): boolean {
  const [isLive, setIsLive] = useState(lost === 0);
  useListener(streams, "change", () => setIsLive(lost === 0));
  return isLive;
}
