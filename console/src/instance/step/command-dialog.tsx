/** The dialog around one command: its fields, optional variables, and the server's rejection. */

import { useMutation, useQueryClient } from "@tanstack/preact-query";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { TenantLabel } from "../../access/tenants.tsx";
import type { InstancePage, WaitState } from "../../api/types.ts";
import type { Model } from "../../model/model.ts";
import { ConfirmFooter, Dialog } from "../../parts/dialog.tsx";
import { Form } from "../../parts/form.tsx";
import { Failed } from "../../parts/small.tsx";
import { JsonField, variablesFault } from "../json-field.tsx";
import type { ReadEffect } from "./commands.ts";

export interface CommandProps {
  page: InstancePage;
  model: Model | undefined;
  wait: WaitState;
  /** The element of the wait state, with its iteration. */
  place: string;
  onDone: (effect: ReadEffect) => void;
  onClose: () => void;
}

interface Props extends Pick<CommandProps, "page" | "onDone" | "onClose"> {
  title: string;
  hasVariables?: boolean;
  send: (variables: string) => Promise<ReadEffect>;
  children: ComponentChildren;
}

export function CommandDialog({
  page: { instance },
  title,
  hasVariables = true,
  send,
  onDone,
  onClose,
  children,
}: Props) {
  const client = useQueryClient();
  const [variables, setVariables] = useState("");
  const fault = variablesFault(variables);
  const command = useMutation({
    mutationFn: async () => {
      try {
        return await send(variables);
      } finally {
        // A rejection often means that the page was out of date.
        await client.invalidateQueries({ queryKey: ["changing"] });
      }
    },
    onSuccess: (effect) => onDone(effect),
  });
  return (
    <Dialog title={title} onClose={onClose}>
      <Form
        onSubmit={() => {
          if (!fault && !command.isPending) command.mutate();
        }}
      >
        <p class="quiet">
          Instance {instance.businessId ?? instance.processInstanceKey} of{" "}
          {instance.processDefinitionName ?? instance.processDefinitionId}{" "}
          <TenantLabel of={instance} />
        </p>
        {children}
        {hasVariables && (
          <JsonField
            label="Variables, as a JSON object (optional)"
            value={variables}
            fault={fault}
            onInput={setVariables}
          />
        )}
        <Failed error={command.error} />
        <ConfirmFooter onCancel={onClose} disabled={fault !== undefined || command.isPending}>
          {title}
        </ConfirmFooter>
      </Form>
    </Dialog>
  );
}
