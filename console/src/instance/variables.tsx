/** The variables that the selected element instance sees, by scope: edit, copy, find others with the same value. */

import { useQuery } from "@tanstack/preact-query";
import { useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { address } from "../address.ts";
import { get } from "../api/client.ts";
import { usePaged } from "../api/paging.ts";
import type { Variable } from "../api/types.ts";
import { Empty } from "../cluster/health.tsx";
import { DocumentLinks } from "../documents/link.tsx";
import { documentsIn, REFERENCE_MARKER } from "../documents/reference.ts";
import { useKeys } from "../keys.ts";
import { Icon } from "../parts/icon.tsx";
import { MorePages } from "../parts/more.tsx";
import { Button, Copy, Failed, Loading } from "../parts/small.tsx";
import { equality } from "../search/condition.ts";
import { BODY, keyOf, scopeName, VARIABLES } from "./scopes.ts";
import type { SelectionProps } from "./selection.ts";
import { VariableEditor } from "./variable-editor.tsx";

export { setVariables } from "./variable-editor.tsx";

/** Values beyond it are found by their beginning only. */
const FINDABLE_MAX = 200;
/** Variables of a scope per page. */
const PAGE = 100;

interface VariableScope {
  key: string;
  name: string;
  isEditable: boolean;
}

export function Variables({ page: { instance }, model, selection }: SelectionProps) {
  const [edited, setEdited] = useState<Variable | "new">();
  const table = useRef<HTMLTableElement>(null);
  const canUpdate = useAccess().canProcess("UPDATE_PROCESS_INSTANCE", instance.processDefinitionId);
  const scopes: VariableScope[] = [
    ...(selection.path ?? []).toReversed().map((it) => ({
      key: keyOf(it.element),
      name: scopeName(it, model) + (it.element.type === BODY ? " (multi-instance)" : ""),
      isEditable: canUpdate && it.element.endDate === null,
    })),
    {
      key: instance.processInstanceKey,
      name: "process",
      isEditable: canUpdate && instance.endDate === null,
    },
  ];
  const editable = scopes.filter((it) => it.isEditable);
  useKeys({
    e: () => {
      const first = table.current?.querySelector<HTMLElement>("button.edit");
      if (first) first.click();
      else if (editable.length > 0) setEdited("new");
    },
  });
  if (!selection.path) return selection.error ? null : <Loading />;
  return (
    <>
      <table aria-label="Variables" class="variables" ref={table}>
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
        {scopes.map((it, at) => (
          <ScopeRows key={it.key} scope={it} isInnermost={at === 0} onEdit={setEdited} />
        ))}
      </table>
      {editable.length > 0 && (
        <p class="padded">
          <Button onClick={() => setEdited("new")}>Add a variable</Button>
        </p>
      )}
      {edited && (
        <VariableEditor scopes={editable} variable={edited} onClose={() => setEdited(undefined)} />
      )}
    </>
  );
}

interface RowsProps {
  scope: VariableScope;
  onEdit: (variable: Variable) => void;
}

function ScopeRows({ scope, isInnermost, onEdit }: RowsProps & { isInnermost: boolean }) {
  const list = usePaged<Variable>(
    ["changing", "variables"],
    VARIABLES,
    { filter: { scopeKey: scope.key }, sort: [{ field: "name", order: "ASC" }] },
    { size: PAGE },
  );
  const rows = list.data?.items;
  const isEmpty = isInnermost && rows?.length === 0;
  return (
    <tbody>
      {rows?.map((it) => (
        <Row key={it.variableKey} variable={it} scope={scope} onEdit={onEdit} />
      ))}
      {(!rows || list.error || isEmpty || list.hasNextPage) && (
        <tr class="status">
          <td colSpan={4}>
            <Failed error={list.error} />
            {list.isPending && <Loading />}
            {isEmpty && <Empty what={`variables in the scope "${scope.name}"`} />}
            <MorePages list={list} what={`variables in "${scope.name}"`} />
          </td>
        </tr>
      )}
    </tbody>
  );
}

function Row({ variable: it, scope, onEdit }: RowsProps & { variable: Variable }) {
  return (
    <tr>
      <td title={it.name}>{it.name}</td>
      <td class="value" title={it.value.slice(0, 2_000)}>
        <Value of={it} />
      </td>
      <td class="narrow quiet" title={scope.name}>
        {scope.name}
      </td>
      <td class="actions">
        {scope.isEditable && (
          <Button
            class="bare edit"
            aria-label={`Edit ${it.name}`}
            title="Edit (e)"
            onClick={() => onEdit(it)}
          >
            <Icon name="edit" />
          </Button>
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
  );
}

/** The start of the JSON text, or download links for document references. */
function Value({ of: it }: { of: Variable }) {
  const hasMarker = it.value.includes(REFERENCE_MARKER);
  const full = useQuery({
    queryKey: ["changing", "full-value", it.variableKey],
    queryFn: () => fullValue(it),
    enabled: hasMarker && Boolean(it.isTruncated),
  });
  const json = it.isTruncated ? full.data : it.value;
  const { documents, others } = documentsIn(hasMarker && json ? JSON.parse(json) : null);
  const text = it.value.slice(0, 300) + (it.isTruncated || it.value.length > 300 ? "…" : "");
  return (
    <>
      {(documents.length === 0 || others > 0) && text}
      {documents.length > 0 && <DocumentLinks documents={documents} />}
    </>
  );
}

export const fullValue = async ({ variableKey }: Variable): Promise<string> =>
  (await get<Variable>(`/v2/variables/${variableKey}`)).value;
