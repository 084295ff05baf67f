/** Variables by scope: edit, copy, find others with the same value. */

import { useMutation, useQuery, useQueryClient } from "@tanstack/preact-query";
import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { address } from "../address.ts";
import { call, get, Raw } from "../api/client.ts";
import type { InstancePage, Variable } from "../api/types.ts";
import { fault, object, pretty } from "../json.ts";
import { useKeys } from "../keys.ts";
import { Dialog, DialogFooter } from "../parts/dialog.tsx";
import { Icon } from "../parts/icon.tsx";
import { More } from "../parts/more.tsx";
import { Copy, Failed, Loading, Nothing } from "../parts/small.tsx";
import { equality } from "../search/condition.ts";

/** Values beyond it are found by their beginning only. */
const FINDABLE_MAX = 200;
const ROWS_STEP = 200;

interface Props {
  page: InstancePage;
  element: string | undefined;
}

export function Variables({ page, element }: Props) {
  const [edited, setEdited] = useState<Variable | "new">();
  const { instance } = page;
  const scopes = new Map(page.elementInstances.items.map((it) => [it.elementInstanceKey, it]));
  const [rows, setRows] = useState(ROWS_STEP);
  const isRoot = (it: Variable) => it.scopeKey === instance.processInstanceKey;
  const all = page.variables.items
    .filter((it) => !element || scopes.get(it.scopeKey)?.elementId === element)
    .sort((one, other) => Number(isRoot(other)) - Number(isRoot(one)));
  const shown = all.slice(0, rows);
  const canUpdate = useAccess().canProcess("UPDATE_PROCESS_INSTANCE", instance.processDefinitionId);
  const isEditable = canUpdate && instance.endDate === null;
  useKeys({ e: () => isEditable && setEdited(shown[0] ?? "new") });
  return (
    <>
      {shown.length > 0 && (
        <table aria-label="Variables" class="variables">
          <thead>
            <tr>
              <th>Name</th>
              <th class="wide">Value</th>
              <th class="narrow">Scope</th>
              <th class="actions">
                <span class="quiet">Actions</span>
              </th>
            </tr>
          </thead>
          <tbody>
            {shown.map((it) => (
              <tr key={it.variableKey}>
                <td title={it.name}>{it.name}</td>
                <td class="value" title={it.value.slice(0, 2_000)}>
                  {it.value.slice(0, 300)}
                  {(it.isTruncated || it.value.length > 300) && "…"}
                </td>
                <td class="narrow quiet">
                  {isRoot(it) ? "process" : (scopes.get(it.scopeKey)?.elementName ?? it.scopeKey)}
                </td>
                <td class="actions">
                  {isEditable && (
                    <button
                      type="button"
                      class="bare"
                      aria-label={`Edit ${it.name}`}
                      title="Edit (e)"
                      onClick={() => setEdited(it)}
                    >
                      <Icon name="edit" />
                    </button>
                  )}
                  <Copy text={it.isTruncated ? () => fullValue(it) : it.value} what={it.name} />
                  {it.value.length <= FINDABLE_MAX && (
                    <a
                      class="bare"
                      aria-label={`Instances with this ${it.name}`}
                      title="Find instances with this value"
                      href={address(["instances"], {
                        state: "all",
                        where: equality(it.name, it.value),
                      })}
                    >
                      <Icon name="search" />
                    </a>
                  )}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      <More
        shown={shown.length}
        page={{ totalItems: all.length }}
        what="variables"
        onMore={() => setRows(rows + ROWS_STEP)}
      />
      {shown.length === 0 && (
        <Nothing>
          {element ? "This element has no variables of its own." : "It has no variables."}
        </Nothing>
      )}
      {isEditable && (
        <p class="padded">
          <button type="button" onClick={() => setEdited("new")}>
            Add a variable
          </button>
        </p>
      )}
      {edited && <Editor page={page} variable={edited} onClose={() => setEdited(undefined)} />}
    </>
  );
}

const fullValue = async ({ variableKey }: Variable): Promise<string> =>
  (await get<Variable>(`/v2/variables/${variableKey}`)).value;

interface EditorProps {
  page: InstancePage;
  variable: Variable | "new";
  onClose: () => void;
}

function Editor({ page, variable, onClose }: EditorProps) {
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
        stored.error ? (
          <Failed error={stored.error} />
        ) : (
          <Loading />
        )
      ) : (
        <EditorForm page={page} variable={stored.data} onClose={onClose} />
      )}
    </Dialog>
  );
}

function EditorForm({
  page,
  variable,
  onClose,
}: Omit<EditorProps, "variable"> & { variable: Variable | undefined }) {
  const client = useQueryClient();
  const before = variable ? pretty(variable.value) : "";
  const [name, setName] = useState(variable?.name ?? "");
  const [text, setText] = useState(before);
  const [scope, setScope] = useState(variable?.scopeKey ?? page.instance.processInstanceKey);
  const wrong = text === before ? undefined : fault(text);
  const save = useMutation({
    mutationFn: () => setVariables(scope, [[name, text]], "local"),
    onSuccess: async () => {
      await client.invalidateQueries({ queryKey: ["changing"] });
      onClose();
    },
  });
  const scopes = page.elementInstances.items.filter(
    (it) => it.endDate === null && it.type !== "PROCESS",
  );
  return (
    <form
      class="stack"
      onSubmit={(event) => {
        event.preventDefault();
        if (!wrong && name.trim() !== "") save.mutate();
      }}
    >
      {!variable && (
        <div class="row">
          <label class="field">
            Name
            <input value={name} required onInput={(event) => setName(event.currentTarget.value)} />
          </label>
          <label class="field">
            Scope
            <select value={scope} onChange={(event) => setScope(event.currentTarget.value)}>
              <option value={page.instance.processInstanceKey}>process</option>
              {scopes.map((it) => (
                <option key={it.elementInstanceKey} value={it.elementInstanceKey}>
                  {it.elementName}
                </option>
              ))}
            </select>
          </label>
        </div>
      )}
      <label class="field">
        Value, as JSON
        <textarea
          rows={Math.min(20, Math.max(3, text.split("\n").length))}
          spellcheck={false}
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </label>
      {wrong && <p class="warned">{wrong}</p>}
      {variable && text !== before && (
        <details>
          <summary>What is stored</summary>
          <pre>{before}</pre>
        </details>
      )}
      <Failed error={save.error} />
      <DialogFooter onCancel={onClose}>
        <button
          type="submit"
          class="main"
          disabled={wrong !== undefined || text === before || save.isPending}
        >
          Save
        </button>
      </DialogFooter>
    </form>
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
