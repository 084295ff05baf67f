/** Links into the editor, for users who may deploy. */
import type { ComponentChildren } from "preact";
import { useAccess } from "../access/context.ts";
import { canOpen } from "../access/pages.ts";
import { address, type Query, usePlace } from "../address.ts";
import type { Definition, ProcessInstance } from "../api/types.ts";
import { elementsIn } from "../model/elements.ts";
import type { Model } from "../model/model.ts";

interface Props {
  /** The source, as `source.ts` reads it. */
  of: Query;
  class?: string;
  children?: ComponentChildren;
}

export function EditLink({ of, class: style = "button", children = "Edit" }: Props) {
  if (!canOpen(useAccess(), "editor")) return null;
  return (
    <a class={style} href={address(["editor"], of)}>
      {children}
    </a>
  );
}

/** Opens the latest version of an instance's model, at the selected element. */
export function EditModelLink({ instance }: { instance: ProcessInstance }) {
  const element = usePlace().query.get("element") ?? undefined;
  const tenant = useAccess().tenantOf(instance);
  return (
    <EditLink of={{ processId: instance.processDefinitionId, tenant, element }}>
      Edit model
    </EditLink>
  );
}

/** The latest versions of a process's forms. */
export function EditFormLinks({ definition, model }: { definition: Definition; model: Model }) {
  const access = useAccess();
  const linked = elementsIn(model, definition.processDefinitionId).flatMap(({ kind, calls }) =>
    ["userTask", "startEvent"].includes(kind) && calls && !calls.startsWith("=") ? [calls] : [],
  );
  const forms = [...new Set(linked)].filter((id) => access.can("RESOURCE:READ", id));
  if (!canOpen(access, "editor") || forms.length === 0) return null;
  return (
    <nav class="row padded" aria-label="Edit a form">
      <span class="quiet">Edit a form:</span>
      {forms.map((formId) => (
        <a key={formId} href={address(["editor"], { formId, tenant: access.tenantOf(definition) })}>
          {formId}
        </a>
      ))}
    </nav>
  );
}
