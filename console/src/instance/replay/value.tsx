/** Recorded values. A long one is shortened, and opens whole. */
import { useQuery } from "@tanstack/preact-query";
import { useState } from "preact/hooks";
import { pretty } from "../../json.ts";
import { Dialog } from "../../parts/dialog.tsx";
import { Button, Copy, LoadingOrFailed } from "../../parts/small.tsx";
import { TextDiff } from "../../versions/text-diff.tsx";
import { type Step, wholeValue } from "./steps.ts";

/** Characters of a value in a table. */
const SHORT_MAX = 120;

interface Props {
  step: Step;
  /** The step with the previous value, to show the difference. */
  before?: Step | undefined;
}

export function Value({ step, before }: Props) {
  const [isOpen, setIsOpen] = useState(false);
  const text = step.value ?? "";
  if (text.length <= SHORT_MAX) return <span class="value">{text}</span>;
  return (
    <>
      <span class="value">{text.slice(0, SHORT_MAX)}…</span>{" "}
      <Button class="bare link" onClick={() => setIsOpen(true)}>
        {before ? "Show difference" : "Show all"}
      </Button>
      {isOpen && (
        <Dialog title={step.name ?? "Submitted variables"} onClose={() => setIsOpen(false)}>
          <Whole step={step} before={before} />
        </Dialog>
      )}
    </>
  );
}

function Whole({ step, before }: Props) {
  const { data, error } = useQuery({
    queryKey: [
      "step-values",
      ...[step, before].map((it) => [it?.processInstanceKey, it?.position, it?.ordinal]),
    ],
    queryFn: () => Promise.all([wholeValue(step), before && wholeValue(before)]),
    gcTime: 0,
  });
  if (!data) return <LoadingOrFailed error={error} />;
  const [value, previous] = data;
  return (
    <div class="stack">
      {previous !== undefined && <TextDiff before={pretty(previous)} after={pretty(value)} />}
      <div class="row">
        <h3>Value</h3>
        <Copy text={value} what="the value" />
      </div>
      <pre>{pretty(value)}</pre>
    </div>
  );
}
