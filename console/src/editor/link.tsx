/** Links into the editor, for users who may deploy. */
import { useQuery } from "@tanstack/preact-query";
import type { ComponentChildren } from "preact";
import { useAccess } from "../access/context.ts";
import { canOpen } from "../access/pages.ts";
import { address, type Query, usePlace } from "../address.ts";
import { post } from "../api/client.ts";
import type { Definition, Found, ProcessInstance, UserTask } from "../api/types.ts";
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

/** Opens the model of an instance at the selected element. */
export function EditModelLink({ instance }: { instance: ProcessInstance }) {
  const element = usePlace().query.get("element") ?? undefined;
  if (!useAccess().canProcess("READ_PROCESS_DEFINITION", instance.processDefinitionId)) return null;
  return <EditLink of={{ process: instance.processDefinitionKey, element }}>Edit model</EditLink>;
}

/** The forms of a process. The API cannot search forms, so each is found through the newest task that has it. */
export function EditFormLinks({ definition, model }: { definition: Definition; model: Model }) {
  const access = useAccess();
  const { processDefinitionId, processDefinitionKey, hasStartForm } = definition;
  const linked = [...model.elements.values()].filter((it) => it.kind === "userTask" && it.calls);
  const { data: tasks = [] } = useQuery({
    queryKey: ["form-tasks", processDefinitionKey],
    queryFn: ({ signal }) =>
      Promise.all(
        [...Map.groupBy(linked, (it) => it.calls)].map(async ([form, [element]]) => {
          const search = {
            filter: { processDefinitionKey, elementId: element?.id },
            sort: [{ field: "creationDate", order: "DESC" }],
            page: { limit: 1 },
          };
          const [task] = (await post<Found<UserTask>>("/v2/user-tasks/search", search, signal))
            .items;
          return task?.formKey ? [{ form, task: task.userTaskKey }] : [];
        }),
      ),
    enabled: canOpen(access, "editor") && access.canProcess("READ_USER_TASK", processDefinitionId),
  });
  const forms = tasks.flat();
  if (!canOpen(access, "editor") || (!hasStartForm && forms.length === 0)) return null;
  return (
    <nav class="row padded" aria-label="Edit a form">
      <span class="quiet">Edit a form:</span>
      {hasStartForm && (
        <a href={address(["editor"], { start: processDefinitionKey })}>start form</a>
      )}
      {forms.map(({ form, task }) => (
        <a key={task} href={address(["editor"], { task })}>
          {form}
        </a>
      ))}
    </nav>
  );
}
