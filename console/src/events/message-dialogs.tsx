/** Explains a buffered message, or deletes it. */
import { useQuery } from "@tanstack/preact-query";
import { useAccess } from "../access/context.ts";
import { PageLink } from "../access/link.tsx";
import { call, callForText, get } from "../api/client.ts";
import type {
  BufferedMessage,
  MessageExplanation,
  MessageReason,
  MessageRecipient,
} from "../api/schema.ts";
import { count, words } from "../format.ts";
import { children, pretty } from "../json.ts";
import { Dialog } from "../parts/dialog.tsx";
import { Button, Failed, Key, Loading, Pairs, Time } from "../parts/small.tsx";
import { Command, type RowDialogProps } from "./command.tsx";

const pathOf = (message: BufferedMessage): string => `/v2/buffered-messages/${message.messageKey}`;

/** A name or key, in quotes if it has whitespace that HTML would hide. */
export function Exact({ text }: { text: string | null }) {
  if (text === null) return <span class="quiet">none</span>;
  return <span class="exact">{/^\s|\s$|[^\S ]/.test(text) ? JSON.stringify(text) : text}</span>;
}

export function ExplainDialog({ row: message, onClose }: RowDialogProps<BufferedMessage>) {
  const path = pathOf(message);
  // Not polled: it reads every subscription of the cluster.
  const explanation = useQuery({
    queryKey: ["explanation", path],
    queryFn: ({ signal }) => get<MessageExplanation>(`${path}/explanation`, signal),
    gcTime: 0,
  });
  // As text, because JavaScript would round large numbers.
  const variables = useQuery({
    queryKey: ["message-variables", path],
    queryFn: async ({ signal }) =>
      children(await callForText("GET", path, { signal })).get("variables") ?? "{}",
    gcTime: 0,
  });
  return (
    <Dialog title={`Message ${message.name}`} onClose={() => onClose()}>
      <div class="stack explanation">
        <Facts message={message} />
        <Failed error={explanation.error ?? variables.error} />
        {explanation.isLoading && <Loading />}
        {explanation.data && !explanation.error && <Reasons {...explanation.data} />}
        {variables.data && (
          <details>
            <summary>Variables</summary>
            <pre>{pretty(variables.data)}</pre>
          </details>
        )}
        <footer class="row">
          <span class="end" />
          <Button onClick={() => explanation.refetch({ cancelRefetch: false })}>Check again</Button>
        </footer>
      </div>
    </Dialog>
  );
}

function Facts({ message }: { message: BufferedMessage }) {
  const tenant = useAccess().tenantOf(message);
  const facts = {
    Key: <Key value={message.messageKey} />,
    ...(tenant && { Tenant: tenant }),
    "Correlation key": <Exact text={message.correlationKey} />,
    "Message ID": <Exact text={message.messageId} />,
    "Business ID": <Exact text={message.businessId} />,
    Expires: <Time at={message.expirationDate} />,
  };
  return <Pairs of={Object.entries(facts)} />;
}

function Reasons({ reasons, problems, isRestricted }: MessageExplanation) {
  return (
    <>
      {problems.map((it) => (
        <p key={it} class="told warned" role="alert">
          {it}
        </p>
      ))}
      {reasons.map((it) => (
        <Reason key={it.code} {...it} />
      ))}
      {isRestricted && (
        <p class="quiet">Only the processes and tenants that you may read were checked.</p>
      )}
    </>
  );
}

function Reason({ code, description, examples, count: total }: MessageReason) {
  return (
    <section>
      <h3>{words(code)}</h3>
      <p class="exact">{description}</p>
      {examples.length > 0 && (
        <ul>
          {examples.map((it) => (
            <Recipient key={JSON.stringify(it)} {...it} />
          ))}
          {total > examples.length && <li>and {count(total - examples.length)} more</li>}
        </ul>
      )}
    </section>
  );
}

function Recipient({ processInstanceKey: key, processDefinitionId, ...it }: MessageRecipient) {
  return (
    <li>
      {processDefinitionId}
      {it.elementId && ` › ${it.elementId}`}
      {key && (
        <>
          , instance{" "}
          <PageLink to={["instances", key]} query={{ tab: "messages" }}>
            {key}
          </PageLink>
        </>
      )}
      {it.correlationKey !== null && (
        <>
          , correlation key <Exact text={it.correlationKey} />
        </>
      )}
    </li>
  );
}

export function DeleteDialog({ row: message, onClose }: RowDialogProps<BufferedMessage>) {
  const send = async () => {
    await call("DELETE", pathOf(message));
    return `Deleted the message ${message.name} (${message.messageKey}).`;
  };
  return (
    <Command title="Delete message" isDestructive send={send} onClose={onClose}>
      <p>
        <b>{message.name}</b> leaves the buffer, and its message ID can be used again.
        {message.isCorrelated && " Instances that have taken it are not affected."}
      </p>
      <Facts message={message} />
    </Command>
  );
}
