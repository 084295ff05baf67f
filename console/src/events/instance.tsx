/** Timers and buffered messages on the page of an instance. */
import { useAccess } from "../access/context.ts";
import type { MessageSubscription, ProcessInstance } from "../api/types.ts";
import { MessageList } from "./messages.tsx";
import { TimerList } from "./timers.tsx";

interface Props {
  instance: ProcessInstance;
}

export const InstanceTimers = ({ instance: { processInstanceKey } }: Props) => (
  <div class="padded stack">
    <TimerList search={{ filter: { processInstanceKey } }} />
  </div>
);

/** Matches any name, so that a misspelled message and one for a later event are listed too. */
export function InstanceMessages({
  instance,
  subscriptions,
}: Props & { subscriptions: readonly MessageSubscription[] }) {
  const tenantId = useAccess().tenantOf(instance);
  const keys = [...new Set(subscriptions.flatMap((it) => it.correlationKey || []))];
  if (keys.length === 0) return null;
  return (
    <div class="padded stack">
      <h3>Buffered messages with these correlation keys, in any spelling</h3>
      <MessageList search={{ filter: { similarCorrelationKey: { $in: keys }, tenantId } }} />
    </div>
  );
}
