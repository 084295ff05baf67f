/** The state of an open correction: its instances, the operations that it has started, and their outcomes. */
import { useMutation } from "@tanstack/preact-query";
import { useEffect, useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { type Candidates, examineEach } from "./candidates.ts";
import { type Correction, keyOf } from "./examine.ts";
import type { Fix } from "./fix.ts";
import { follow } from "./follow.ts";
import { type Planned, type Report, type Submitted, submit } from "./submit.ts";

/** By instance key: why it is not corrected, or null. It is undefined while a sent instance has no outcome. */
export type Results = ReadonlyMap<string, string | null | undefined>;

/** `onExamined` receives the new plans of instances that were examined again. */
export function useRun(fix: Fix, first: Candidates, onExamined: (all: Correction[]) => void) {
  const canFollow = useAccess().can("BATCH:READ");
  const [candidates, setCandidates] = useState(first);
  const [results, setResults] = useState<Results>(new Map());
  const [operations, setOperations] = useState<readonly string[]>([]);
  const [isSending, setIsSending] = useState(false);
  const closed = useRef(new AbortController());
  const stopped = useRef(new AbortController());
  useEffect(() => () => closed.current.abort(), []);
  useEffect(() => {
    if (!isSending) return;
    const confirmLeaving = (event: Event) => event.preventDefault();
    addEventListener("beforeunload", confirmLeaving);
    return () => removeEventListener("beforeunload", confirmLeaving);
  }, [isSending]);
  const report: Report = (key, problem) => setResults((it) => new Map(it).set(key, problem));

  const correct = useMutation({
    mutationFn: async (chosen: readonly Planned[]) => {
      stopped.current = new AbortController();
      const { signal } = closed.current;
      const sent: Submitted[] = [];
      setIsSending(true);
      try {
        // Closing the dialog does not withdraw what the user has accepted.
        for await (const it of submit(chosen, fix, stopped.current.signal, report)) {
          sent.push(it);
          const pending = [...it.items.keys()].map((key) => [key, undefined] as const);
          setOperations((before) => [...before, it.key]);
          setResults((before) => new Map([...before, ...pending]));
        }
      } finally {
        setIsSending(false);
        if (canFollow) for (const it of sent) await follow(it, fix, signal, report);
      }
    },
  });

  const examine = useMutation({
    mutationFn: async (failed: readonly Correction[]) => {
      const found = await examineEach(failed, fix, { signal: closed.current.signal });
      const keys = new Set(failed.map(keyOf));
      onExamined(found);
      setResults((before) => new Map([...before].filter(([key]) => !keys.has(key))));
      setCandidates((before) => ({
        ...before,
        corrections: [...found, ...before.corrections.filter((it) => !keys.has(keyOf(it)))],
        unaffected: before.unaffected + failed.length - found.length,
      }));
    },
  });

  const stop = () => stopped.current.abort();
  return { candidates, results, operations, canFollow, isSending, correct, examine, stop };
}

export type Run = ReturnType<typeof useRun>;
