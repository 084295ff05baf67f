/** Where to go for what was typed. */
import type { Access } from "../access/access.ts";
import { canOpen } from "../access/pages.ts";
import { address } from "../address.ts";
import { get, post, Refusal } from "../api/client.ts";
import { findFirst } from "../api/paging.ts";
import type { DecisionDefinition, Definition, Found, Job } from "../api/types.ts";
import { READ_DEFINITION } from "../decisions/queries.ts";
import { meaning } from "./meaning.ts";

/** The address that shows it; undefined when nothing has this key. */
export async function find(text: string, access: Access): Promise<string | undefined> {
  const what = meaning(text);
  switch (what?.kind) {
    case undefined:
      return undefined;
    case "key":
      return byKey(what.key, access);
    case "decision":
      return address(["decisions", what.key]);
    case "variable":
      return address(["instances"], { state: "all", where: what.where });
    case "business":
      return byBusinessId(what.id);
  }
}

async function byBusinessId(id: string): Promise<string> {
  const { items } = await findFirst("process-instances", { filter: { businessId: id } }, 2);
  const [only, ...others] = items;
  if (only && others.length === 0) return address(["instances", only.processInstanceKey]);
  return address(["instances"], { state: "all", business: only ? id : `*${id}*` });
}

type Lookup = (key: string) => Promise<string>;

type OfInstance = { processInstanceKey: string; elementId?: string };

/** What can have a key, and the page that shows it. Nobody can tell from a key, so all are asked at once. */
const kinds = (access: Access): readonly (Lookup | false)[] => [
  async (key) => {
    await get(`/v2/process-instances/${key}`);
    return address(["instances", key]);
  },
  async (key) => {
    const it = await get<OfInstance>(`/v2/incidents/${key}`);
    return address(["instances", it.processInstanceKey], { repair: key });
  },
  canOpen(access, "tasks") &&
    access.canReadTasks &&
    (async (key) => {
      await get(`/v2/user-tasks/${key}`);
      return address(["tasks", key]);
    }),
  async (key) => inside(await get<OfInstance>(`/v2/element-instances/${key}`)),
  async (key) => inside(await get<OfInstance>(`/v2/variables/${key}`)),
  async (key) => {
    const { items } = await post<Found<Job>>("/v2/jobs/search", { filter: { jobKey: key } });
    if (!items[0]) throw new Refusal(404, "", "");
    return address(["instances", items[0].processInstanceKey], {
      element: items[0].elementId ?? "",
      tab: "jobs",
    });
  },
  access.canProcess("READ_PROCESS_DEFINITION") &&
    (async (key) => {
      const it = await get<Definition>(`/v2/process-definitions/${key}`);
      return address(["instances"], {
        process: it.processDefinitionId,
        version: String(it.version),
        tenant: access.tenantOf(it),
      });
    }),
  access.canAny(READ_DEFINITION) &&
    (async (key) => {
      const it = await get<DecisionDefinition>(`/v2/decision-definitions/${key}`);
      return address(["decisions"], {
        decision: it.decisionDefinitionId,
        version: String(it.version),
        tenant: access.tenantOf(it),
      });
    }),
  canOpen(access, "operations") &&
    (async (key) => {
      await get(`/v2/batch-operations/${key}`);
      return address(["operations", key]);
    }),
];

const inside = (it: OfInstance): string =>
  address(["instances", it.processInstanceKey], { element: it.elementId ?? "" });

async function byKey(key: string, access: Access): Promise<string | undefined> {
  const answers = await Promise.allSettled(kinds(access).flatMap((ask) => (ask ? [ask(key)] : [])));
  for (const answer of answers) {
    if (answer.status === "fulfilled") return answer.value;
  }
  const other = answers.find((it) => it.status === "rejected" && !isAbsent(it.reason));
  if (other?.status === "rejected") throw other.reason;
  return undefined;
}

const isAbsent = (error: unknown): boolean =>
  error instanceof Refusal && (error.status === 404 || error.status === 400);
