/** Forms for the tests, and processes that use them. */
import { line, task, userTask } from "./models.ts";
import { deploy, search, startWithJson } from "./server.ts";

export const form = (id: string, components: object[]): string =>
  JSON.stringify({ id, type: "default", schemaVersion: 16, components });

/** A field whose label is its key. */
export const field = (type: string, key: string, more: object = {}): object => ({
  type,
  key,
  label: key,
  ...more,
});

/** Starts an instance that waits at a task with this form. Returns its key and the path of the task's page. */
export async function startFormTask(
  id: string,
  components: object[],
  variables: string,
  extensions = "",
): Promise<{ key: string; path: string }> {
  const steps = [
    userTask("fill", "Fill in", `<zeebe:formDefinition formId="${id}"/>${extensions}`),
    task(`${id}-next`, "Next"),
  ];
  await deploy({ [`${id}.form`]: form(id, components), [`${id}.bpmn`]: line(id, id, steps) });
  const { processInstanceKey: key } = await startWithJson(id, variables);
  const [found] = await search("user-tasks", { processInstanceKey: key });
  return { key, path: `/tasks/${found?.userTaskKey}?group=${id}` };
}
