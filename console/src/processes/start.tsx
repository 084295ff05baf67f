/** Starts an instance, with the start form of the model where it has one. */

import { useMutation, useQuery, useQueryClient } from "@tanstack/preact-query";
import { useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { canOpen } from "../access/pages.ts";
import { address, go } from "../address.ts";
import { get, post, Raw } from "../api/client.ts";
import type { Definition, FormSchema, ProcessInstance } from "../api/types.ts";
import { member, objectFault } from "../json.ts";
import { Dialog } from "../parts/dialog.tsx";
import { Form, TextField } from "../parts/form.tsx";
import { JsonEditor } from "../parts/json-editor.tsx";
import { Failed, Loading } from "../parts/small.tsx";
import { type FormHandle, FormView } from "../tasks/form.tsx";

export function StartDialog({
  definition,
  onClose,
  onStarted,
}: {
  definition: Pick<
    Definition,
    "processDefinitionKey" | "processDefinitionId" | "name" | "version" | "tenantId"
  >;
  onClose: () => void;
  /** Replaces the change to the new instance's page. */
  onStarted?: (key: string) => void;
}) {
  const access = useAccess();
  const tenant = access.tenantOf(definition);
  const canFollow =
    canOpen(access, "instances") &&
    access.canProcess("READ_PROCESS_INSTANCE", definition.processDefinitionId);
  const key = definition.processDefinitionKey;
  const form = useQuery({
    queryKey: ["start-form", key],
    queryFn: async ({ signal }) =>
      (await get<FormSchema | undefined>(`/v2/process-definitions/${key}/form`, signal)) ?? null,
  });
  const handle = useRef<FormHandle>(undefined);
  const [business, setBusiness] = useState("");
  const [text, setText] = useState("{}");
  const [isFilled, setIsFilled] = useState(false);
  const wrong = objectFault(text);
  const client = useQueryClient();
  const mutationKey = ["start", key];
  const start = useMutation({
    mutationKey,
    mutationFn: async () => {
      const variables = form.data ? (await handle.current?.submit())?.variables : text;
      if (variables === undefined) return undefined;
      const ids = member("businessId", business.trim()) + member("tenantId", tenant);
      return post<ProcessInstance>(
        "/v2/process-instances",
        new Raw(`{"processDefinitionKey":"${key}","variables":${variables}${ids}}`),
      );
    },
    onSuccess: (it) => {
      if (it && onStarted) onStarted(it.processInstanceKey);
      else if (it && canFollow) go(address(["instances", it.processInstanceKey]));
    },
  });
  const isBlocked = start.isPending || form.isPending || (!form.data && wrong !== undefined);
  const submit = () => {
    // The second click of a double click can come before `isPending` is rendered.
    if (!isBlocked && client.isMutating({ mutationKey }) === 0) start.mutate();
  };
  return (
    <Dialog
      title={`Start ${definition.name ?? definition.processDefinitionId}, version ${definition.version}${tenant ? `, in tenant ${tenant}` : ""}`}
      hasInput={!start.data && (isFilled || business !== "" || text !== "{}")}
      onClose={onClose}
    >
      <Form
        onSubmit={submit}
        onKeyDownCapture={(event) => {
          if (event.key !== "Enter" || !(event.ctrlKey || event.metaKey)) return;
          event.preventDefault();
          event.stopPropagation();
          if (!event.repeat) submit();
        }}
      >
        <TextField
          label="Business ID (optional)"
          autofocus
          value={business}
          placeholder="order-4711"
          onInput={setBusiness}
        />
        {form.isPending && !form.error && <Loading />}
        <Failed error={form.error}>The start form, if there is one, cannot be shown.</Failed>
        {form.data ? (
          <FormView
            schema={form.data.schema}
            tenant={tenant}
            variables="{}"
            takesFocus={business === ""}
            handle={handle}
            onEdit={(edits) => setIsFilled(edits !== undefined)}
            onSubmit={submit}
          />
        ) : (
          <div class="field">
            Variables, a JSON object
            <JsonEditor label="Variables, a JSON object" value={text} onInput={setText} />
          </div>
        )}
        {!form.data && wrong && <p class="warned">{wrong}</p>}
        <Failed error={start.error} />
        {start.data && !canFollow && (
          <p class="told" role="status">
            Started instance {start.data.processInstanceKey}.
          </p>
        )}
        <footer class="row">
          <span class="end" />
          <button type="submit" class="main" disabled={isBlocked}>
            Start
          </button>
        </footer>
      </Form>
    </Dialog>
  );
}
