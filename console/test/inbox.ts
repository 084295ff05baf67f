/** The server, users and models of the inbox tests: with login, beside 10 000 job-based tasks of other people. */
import { beforeAll, expect } from "vitest";
import { field, form } from "./forms.ts";
import { loadedServer } from "./loaded-server.ts";
import { line, task, userTask } from "./models.ts";
import type { Person } from "./person.ts";

export const TEAM = '<zeebe:assignmentDefinition candidateGroups="team"/>';
export const NOTE = [field("textfield", "note")];

export const withStartForm = (id: string, name: string) =>
  line(id, name, [userTask("check", "Check leave", TEAM)]).replace(
    'id="start"/>',
    'id="start"><bpmn:extensionElements><zeebe:formDefinition formId="leave"/></bpmn:extensionElements></bpmn:startEvent>',
  );

interface Started {
  instance: string;
  key: string;
  path: string;
}

/** Registers the hooks of a test file. */
export function inbox() {
  const loaded = loadedServer();
  const api = <T = Record<string, unknown>>(method: string, path: string, body?: object) =>
    loaded.server.api<T>(method, `/v2${path}`, body);

  async function grant(
    user: string,
    resourceType: string,
    resourceId: string,
    ...permissionTypes: string[]
  ) {
    const owner = { ownerType: "USER", ownerId: user };
    await api("POST", "/authorizations", { ...owner, resourceType, resourceId, permissionTypes });
    await loaded.server.granted(user, `${resourceType}:${permissionTypes[0]}`);
  }

  /** `ada` and `ben` are task workers of `team`. `cal` may complete its tasks, but not claim them. */
  beforeAll(async () => {
    const { server } = loaded;
    await api("POST", "/groups", { groupId: "team", name: "Team" });
    await api("POST", "/roles", { roleId: "member", name: "Member" });
    await api("PUT", "/tenants/%3Cdefault%3E/roles/member");
    for (const user of ["ada", "ben", "cal"]) {
      await server.createUser(user, user === "cal" ? "member" : "task-worker");
      await api("PUT", `/groups/team/users/${user}`);
      await server.granted(user, "team");
    }
    await grant("cal", "USER_TASK", "*", "READ", "COMPLETE");
    await grant(
      "cal",
      "PROCESS_DEFINITION",
      "*",
      "READ_PROCESS_INSTANCE",
      "UPDATE_PROCESS_INSTANCE",
    );
  });

  async function start(
    process: string,
    businessId: string,
    variables: object = {},
  ): Promise<Started> {
    const body = { processDefinitionId: process, tenantId: "<default>", businessId, variables };
    const { processInstanceKey } = await api<{ processInstanceKey: string }>(
      "POST",
      "/process-instances",
      body,
    );
    const [found] = await loaded.server.search("user-tasks", { processInstanceKey });
    const key = found?.userTaskKey ?? "";
    return { instance: processInstanceKey, key, path: `/tasks/${key}?process=${process}` };
  }

  /** Deploys a process with one task of `team`, which has a form if it has components. */
  async function deploy(id: string, components?: object[], extensions = TEAM): Promise<void> {
    const definition = components ? `<zeebe:formDefinition formId="${id}"/>` : "";
    const steps = [userTask("check", "Check refund", definition + extensions), task("pay", "Pay")];
    const files = { [`${id}.bpmn`]: line(id, "Refunds", steps) };
    await loaded.server.deploy(
      components ? { ...files, [`${id}.form`]: form(id, components) } : files,
    );
  }

  const taskOf = ({ key }: Started) => api("GET", `/user-tasks/${key}`);

  const variablesOf = async (scopeKey: string) =>
    Object.fromEntries(
      (await loaded.server.search("variables", { scopeKey })).map((it) => [it.name, it.value]),
    );

  const setVariables = ({ instance }: Started, variables: object) =>
    api("PUT", `/element-instances/${instance}/variables`, { variables });

  return { loaded, as: loaded.as, api, grant, start, deploy, taskOf, variablesOf, setVariables };
}

export const POLL = { timeout: 20_000 };
export const input = (me: Person, label: string) => me.page.getByLabel(label, { exact: true });
export const has = (me: Person, label: string, value: string) =>
  expect.poll(() => input(me, label).first().inputValue(), POLL).toBe(value);

/** Waits until the list has loaded, and has exactly the tasks with these business ids, in this order. */
export async function lists(me: Person, ...ids: string[]): Promise<void> {
  const read = () =>
    me.page
      .locator("#task-list[aria-busy=false]")
      .evaluateAll(
        ([list]) =>
          list && [...list.querySelectorAll(".task > b + span")].map((it) => it.textContent),
      );
  await expect.poll(read, POLL).toEqual(ids);
}

export const focuses = (me: Person, selector: string) =>
  me.page.locator(`${selector}:focus`).waitFor();

export async function complete(me: Person, button = "Complete and next"): Promise<void> {
  await me.press(button);
  await me.sees(/^Completed "/);
}
