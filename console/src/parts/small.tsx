/** What pages are full of: buttons, times, keys, errors. */

import type { ComponentChildren, ComponentProps } from "preact";
import { useState } from "preact/hooks";
import { denialText } from "../access/denial.ts";
import { address } from "../address.ts";
import { Refusal } from "../api/client.ts";
import type { ProcessInstance } from "../api/types.ts";
import { fullMoment, moment } from "../format.ts";
import { Icon } from "./icon.tsx";

/** A button that does not submit the form around it. */
export const Button = (props: ComponentProps<"button">) => <button type="button" {...props} />;

/** Closes or removes something. `label` says what. */
export const CrossButton = ({ label, onClick }: { label: string; onClick: () => void }) => (
  <Button class="bare" aria-label={label} onClick={onClick}>
    <Icon name="close" />
  </Button>
);

export function Time({ at }: { at: string | number | null | undefined }) {
  if (at === null || at === undefined) return <span class="quiet">–</span>;
  const date = new Date(at);
  const full = Number.isNaN(date.getTime()) ? String(at) : date.toISOString();
  return (
    <time dateTime={full} title={`${fullMoment(at)}\n${full}`}>
      {moment(at)}
    </time>
  );
}

/** A button that copies a text, or loads it first. */
export function Copy({ text, what }: { text: string | (() => Promise<string>); what: string }) {
  const [isDone, setIsDone] = useState(false);
  const [failure, setFailure] = useState<Error>();
  const copy = async () => {
    await copied(typeof text === "string" ? text : await text());
    setFailure(undefined);
    setIsDone(true);
    setTimeout(() => setIsDone(false), 1_500);
  };
  return (
    <Button
      class="bare"
      title={failure ? `Not copied: ${failure.message}` : `Copy ${what}`}
      aria-label={failure ? `Not copied: ${what}` : isDone ? "Copied" : `Copy ${what}`}
      onClick={() => copy().catch(setFailure)}
    >
      <Icon name={failure ? "incident" : isDone ? "done" : "copy"} />
    </Button>
  );
}

/** Browsers give their clipboard only to pages of this machine or over TLS; the old way works elsewhere. */
async function copied(text: string): Promise<void> {
  if (navigator.clipboard) return navigator.clipboard.writeText(text);
  const field = document.createElement("textarea");
  field.value = text;
  document.body.append(field);
  field.select();
  const isCopied = document.execCommand("copy");
  field.remove();
  if (!isCopied) throw new Error("the browser denied access to the clipboard");
}

export function Key({ value }: { value: string }) {
  return (
    <span class="key">
      {value} <Copy text={value} what="key" />
    </span>
  );
}

/** Why something did not work, in the server's words. */
export function Failed({ error, children }: { error: unknown; children?: ComponentChildren }) {
  if (!error) return null;
  const [title, message] = describe(error as Error);
  return (
    <p class="failed" role="alert">
      <Icon name="incident" />{" "}
      <span>
        <b>{title && `${title}: `}</b>
        {message} {children}
      </span>
    </p>
  );
}

function describe(error: Error): [title: string, message: string] {
  if (!(error instanceof Refusal)) return ["", error.message];
  if (error.status === 401) return ["Session expired", "Try again."];
  if (error.status === 403) return ["Permission denied", denialText(error.message)];
  return [error.title, error.message];
}

export const Loading = () => (
  <p class="quiet" role="status">
    Loading…
  </p>
);

/** Stands in for data that has not arrived. `children` follow the error's message. */
export const LoadingOrFailed = (props: { error: unknown; children?: ComponentChildren }) =>
  props.error ? <Failed {...props} /> : <Loading />;

interface PairsProps {
  of: readonly (readonly [term: ComponentChildren, value: ComponentChildren])[];
  class?: string;
  termClass?: string;
  valueClass?: string;
}

export const Pairs = ({ of, class: style = "pairs", termClass, valueClass }: PairsProps) => (
  <dl class={style}>
    {of.map(([term, value], at) => (
      <div key={at}>
        <dt class={termClass}>{term}</dt>
        <dd class={valueClass}>{value}</dd>
      </div>
    ))}
  </dl>
);

/** Nothing there: says why, and what to do. */
export const Nothing = ({ children }: { children: ComponentChildren }) => (
  <p class="nothing">{children}</p>
);

/** Opens a new tab, which keeps the dialog around the link. */
export const InstanceLink = ({ of }: { of: ProcessInstance }) => (
  <a href={address(["instances", of.processInstanceKey])} target="_blank" rel="noreferrer">
    {of.businessId ?? of.processInstanceKey}
  </a>
);
