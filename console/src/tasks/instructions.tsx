/** The documentation of a task's element. */
import { useQuery } from "@tanstack/preact-query";
import { useModel } from "../api/ask.ts";
import { get } from "../api/client.ts";
import type { Documentation } from "../api/schema.ts";
import { Failed } from "../parts/small.tsx";
import type { Task } from "./ask.ts";

export function Instructions({ task }: { task: Task }) {
  const { userTaskKey, processDefinitionKey, processDefinitionId, elementId, isJob } = task;
  const model = useModel(isJob ? processDefinitionKey : undefined, processDefinitionId);
  // A task worker may not read the model.
  const { data, error } = useQuery({
    queryKey: ["documentation", processDefinitionKey, elementId],
    queryFn: ({ signal }) =>
      get<Documentation>(`/console/api/user-tasks/${userTaskKey}/documentation`, signal),
    enabled: !isJob,
    staleTime: Number.POSITIVE_INFINITY,
  });
  const text = (data?.text ?? model.data?.elements.get(elementId)?.documentation)?.trim();
  if (error) return <Failed error={error}>The task's instructions cannot be shown.</Failed>;
  return text ? <p class="instructions">{text}</p> : null;
}
