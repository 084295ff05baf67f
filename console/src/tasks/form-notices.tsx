/** Notices above a form: its invalid fields, and what it holds or refers to but cannot show. */
import { useMemo, useState } from "preact/hooks";
import { many } from "../format.ts";
import { children, inexactNumbers } from "../json.ts";
import { useListener } from "../parts/listener.ts";
import { Button } from "../parts/small.tsx";
import type { InvalidField } from "./invalid-fields.ts";

const LISTED_MAX = 10;
const CHARS_MAX = 200;

function List({ items }: { items: readonly string[] }) {
  return (
    <ul class="changes">
      {items.slice(0, LISTED_MAX).map((it) => (
        <li key={it}>{it.length > CHARS_MAX ? `${it.slice(0, CHARS_MAX)}…` : it}</li>
      ))}
      {items.length > LISTED_MAX && <li>and {items.length - LISTED_MAX} more</li>}
    </ul>
  );
}

export function ErrorSummary({ fields }: { fields: readonly InvalidField[] }) {
  if (fields.length === 0) return null;
  return (
    <div class="failed error-summary" role="alert">
      <b>Not submitted. Check {many(fields.length, "field")}:</b>
      <ul class="changes">
        {fields.slice(0, LISTED_MAX).map((it, at) => (
          <li key={at}>
            <Button onClick={it.focus}>
              {it.label}: {it.message}
            </Button>
          </li>
        ))}
        {fields.length > LISTED_MAX && <li>and {fields.length - LISTED_MAX} more</li>}
      </ul>
    </div>
  );
}

export function RoundedNumbers({ stored }: { stored: string }) {
  const rounded = useMemo(
    () =>
      [...children(stored)].flatMap(([name, json]) => {
        const [number] = inexactNumbers(json);
        return number === undefined ? [] : [`${name} (${number})`];
      }),
    [stored],
  );
  if (rounded.length === 0) return null;
  return (
    <p class="told warned">
      The form rounds long numbers for display. They keep every digit unless you edit them:{" "}
      {rounded.join(", ")}
    </p>
  );
}

interface UnshownProps {
  values: readonly (readonly [label: string, json: string])[];
  isReadOnly: boolean;
}

export function UnshownValues({ values, isReadOnly }: UnshownProps) {
  if (values.length === 0) return null;
  return (
    <section class="told warned stack" aria-label="Values that the form cannot show">
      <p>
        These stored values do not fit their fields.
        {!isReadOnly && " They are kept unless you edit them, but a checkbox stores what it shows."}
      </p>
      <List items={values.map(([label, json]) => `${label}: ${json}`)} />
    </section>
  );
}

/** The images and frames that the content security policy has blocked since this was mounted. */
export function BlockedContent() {
  const [blocked, setBlocked] = useState<readonly string[]>([]);
  const add = ({ effectiveDirective, blockedURI }: SecurityPolicyViolationEvent) => {
    if (!["img-src", "frame-src"].includes(effectiveDirective)) return;
    setBlocked((all) => [...new Set([...all, blockedURI])]);
  };
  useListener(document, "securitypolicyviolation", add);
  if (blocked.length === 0) return null;
  return (
    <section class="told warned stack" aria-label="Blocked content">
      <p>
        The console loads nothing from other sites, so these images or frames are blocked. The
        form's author can use a document preview or a data: URL instead.
      </p>
      <List items={blocked} />
    </section>
  );
}
