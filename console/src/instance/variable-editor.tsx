/** Adds or edits one variable. */

import { useMutation, useQuery, useQueryClient } from "@tanstack/preact-query";
import { useState } from "preact/hooks";
import { call, get, Raw } from "../api/client.ts";
import type { Variable } from "../api/types.ts";
import { SaveError } from "../conflicts/notice.tsx";
import { type Resolution, replacements } from "../conflicts/resolver.ts";
import { fault, object, pretty } from "../json.ts";
import { ConfirmFooter, Dialog } from "../parts/dialog.tsx";
import { Form, SelectField, TextField } from "../parts/form.tsx";
import { LoadingOrFailed } from "../parts/small.tsx";
import { JsonField } from "./json-field.tsx";
import { readVisible } from "./visible-variables.ts";

interface EditorProps {
  /** The scopes that can take a new variable, innermost first. */
  scopes: readonly { key: string; name: string }[];
  variable: Variable | "new";
  onClose: () => void;
}

export function VariableEditor({ scopes, variable, onClose }: EditorProps) {
  const stored = useQuery({
    queryKey: ["variable", variable === "new" ? "" : variable.variableKey],
    queryFn: ({ signal }) =>
      get<Variable>(`/v2/variables/${(variable as Variable).variableKey}`, signal),
    enabled: variable !== "new",
    staleTime: 0,
    gcTime: 0,
    refetchOnWindowFocus: false,
  });
  const title = variable === "new" ? "Add a variable" : `Edit ${variable.name}`;
  return (
    <Dialog title={title} onClose={onClose}>
      {variable !== "new" && !stored.data ? (
        <LoadingOrFailed error={stored.error} />
      ) : (
        <EditorForm scopes={scopes} variable={stored.data} onClose={onClose} />
      )}
    </Dialog>
  );
}

function EditorForm({
  scopes,
  variable,
  onClose,
}: Omit<EditorProps, "variable"> & { variable: Variable | undefined }) {
  const client = useQueryClient();
  const [before] = useState(variable ? pretty(variable.value) : "");
  const [name, setName] = useState(variable?.name ?? "");
  const [text, setText] = useState(before);
  const [scope, setScope] = useState(variable?.scopeKey ?? scopes[0]?.key ?? "");
  const wrong = text === before ? undefined : fault(text);
  const save = useMutation({
    mutationFn: async (resolution: Resolution | undefined) => {
      const opened = new Map(variable ? [[name, before]] : []);
      const current = await readVisible([scope], [name]);
      const edited = replacements({ opened, current, mine: new Map([[name, text]]) }, resolution);
      if (edited.size > 0) await setVariables(scope, edited, "local");
    },
    onSuccess: async () => {
      await client.invalidateQueries({ queryKey: ["changing"] });
      onClose();
    },
  });
  const submit = (resolution?: Resolution) => {
    if (!fault(text) && name.trim() !== "") save.mutate(resolution);
  };
  return (
    <Form onSubmit={() => submit()}>
      {!variable && (
        <div class="row">
          <TextField label="Name" value={name} required onInput={setName} />
          <SelectField
            label="Scope"
            value={scope}
            options={scopes.map((it) => [it.key, it.name])}
            onChange={setScope}
          />
        </div>
      )}
      <JsonField label="Value, as JSON" value={text} fault={wrong} onInput={setText} />
      {variable && text !== before && (
        <details>
          <summary>Stored value</summary>
          <pre>{before}</pre>
        </details>
      )}
      <SaveError error={save.error} action="Save" onResolve={submit} />
      <ConfirmFooter
        onCancel={onClose}
        disabled={wrong !== undefined || text === before || save.isPending}
      >
        Save
      </ConfirmFooter>
    </Form>
  );
}

/**
 * Sets variables from JSON texts. `local` writes into exactly this scope. `nearest` updates the closest enclosing
 * scope that has the variable, and otherwise the process instance.
 */
export const setVariables = (
  scope: string,
  variables: Iterable<readonly [string, string]>,
  where: "local" | "nearest",
): Promise<void> =>
  call("PUT", `/v2/element-instances/${scope}/variables`, {
    body: new Raw(`{"local":${where === "local"},"variables":${object(variables)}}`),
  });
