/** Triggers the events that an instance waits for: a message, or a timer. */

import { useQuery } from "@tanstack/preact-query";
import { useAccess } from "../../access/context.ts";
import { findFirst } from "../../api/paging.ts";
import { many, moment } from "../../format.ts";
import { Failed } from "../../parts/small.tsx";
import { CommandDialog, type CommandProps } from "./command-dialog.tsx";
import { advanceClock, dueOf, publishMessage } from "./commands.ts";

export function MessageDialog(props: CommandProps) {
  const { page, wait, place } = props;
  const { messageName, correlationKey } = wait.details;
  const tenant = useAccess().tenantOf(page.instance);
  const filter = {
    messageName,
    correlationKey: correlationKey ?? { $exists: false },
    tenantId: tenant,
    messageSubscriptionState: { $in: ["CREATED", "MIGRATED"] },
    elementInstanceKey: { $neq: wait.elementInstanceKey },
  };
  const others = useQuery({
    queryKey: ["changing", "subscriptions", filter],
    queryFn: ({ signal }) => findFirst("message-subscriptions", { filter }, 1, signal),
  });
  const { totalItems = 0, hasMoreTotalItems } = others.data?.page ?? {};
  return (
    <CommandDialog
      {...props}
      title="Publish message"
      send={(variables) => publishMessage(wait, variables, tenant)}
    >
      <p>
        <b>{messageName}</b> with the correlation key <b>{correlationKey || '""'}</b>, for{" "}
        <b>{place}</b>
      </p>
      <p class="quiet">
        The message is not buffered. It also reaches other processes that wait for it or start with
        it.
      </p>
      {totalItems > 0 && (
        <p class="told warned" role="alert">
          {hasMoreTotalItems && "More than "}
          {many(totalItems, "other subscription has", "other subscriptions have")} the same name and
          correlation key, and may get the message instead.
        </p>
      )}
      <Failed error={others.error} />
    </CommandDialog>
  );
}

export function ClockDialog(props: CommandProps) {
  const { wait, place } = props;
  const send = () => advanceClock(wait, place);
  return (
    <CommandDialog {...props} title="Advance clock" hasVariables={false} send={send}>
      <p>
        Pins the clock at <b>{moment(dueOf(wait))}</b>, when the timer <b>{place}</b> is due.
      </p>
      <p class="told warned">
        The clock is the whole server's. Every timer and job timeout that is due by then fires, in
        all instances and tenants. The clock then stays there until it is advanced again or reset.
      </p>
    </CommandDialog>
  );
}
