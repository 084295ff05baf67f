/** The latest deployed versions of definitions, with their files. */
import { get, request } from "../api/client.ts";
import { findAll, findFirst, type Rows } from "../api/paging.ts";
import { sortBy } from "../api/parameters.ts";
import type { Form } from "../api/schema.ts";
import type { Definition } from "../api/types.ts";
import { type Content, contentOf, isSame, type Reference } from "./bindings.ts";
import { textOf } from "./text.ts";

type Tenant = string | undefined;

export interface Latest extends Content {
  file: File;
  text: string;
  version: number;
  /** The editor's parameter for it. */
  source?: Record<string, string>;
}

const first = async <L extends keyof Rows>(list: L, filter: object) =>
  (await findFirst(list, { filter, sort: sortBy("-version") }, 1)).items[0];

export const latestProcess = (processDefinitionId: string, tenantId: Tenant) =>
  first("process-definitions", { processDefinitionId, tenantId, state: "ACTIVE" });

export const latestDecision = (decisionDefinitionId: string, tenantId: Tenant) =>
  first("decision-definitions", { decisionDefinitionId, tenantId });

export function latestForm(formId: string, tenantId: Tenant): Promise<Form | undefined> {
  const query = new URLSearchParams({ formId, ...(tenantId && { tenantId }) });
  return get<Form | undefined>(`/console/api/forms/latest?${query}`);
}

async function described(file: File, version: number, source?: Latest["source"]): Promise<Latest> {
  const text = await textOf(file);
  return { file, text, version, ...(source && { source }), ...contentOf(file.name, text) };
}

/** Its bytes stay as they are, whatever their encoding. */
const download = async (path: string, name: string): Promise<File> =>
  new File([await (await request("GET", path, {})).blob()], name);

async function ofProcess({ processDefinitionKey: key, resourceName, version }: Definition) {
  const file = await download(`/v2/process-definitions/${key}/xml`, resourceName);
  return described(file, version, { process: key });
}

/** The API cannot search DMN files by their namespace. */
async function ofNamespace(id: string, tenantId: Tenant): Promise<Latest | undefined> {
  const filter = { tenantId, isLatestVersion: true };
  const all = await findAll("decision-requirements", filter);
  for (const { decisionRequirementsKey: key, resourceName, version } of all) {
    const file = await download(`/v2/decision-requirements/${key}/xml`, resourceName);
    const found = await described(file, version);
    if (found.defines.some((it) => isSame(it, { kind: "import", id }))) return found;
  }
  return undefined;
}

/** Nothing if it is not deployed, or the user may not read it. */
export async function latestFile(
  { kind, id }: Reference,
  tenant: Tenant,
): Promise<Latest | undefined> {
  switch (kind) {
    case "process": {
      const it = await latestProcess(id, tenant);
      return it && ofProcess(it);
    }
    case "decision": {
      const it = await latestDecision(id, tenant);
      if (!it) return undefined;
      const key = it.decisionDefinitionKey;
      const name = `${it.decisionRequirementsId}.dmn`;
      const file = await download(`/v2/decision-definitions/${key}/xml`, name);
      return described(file, it.version, { decision: key });
    }
    case "form": {
      const it = await latestForm(id, tenant);
      return it && described(new File([it.schema], `${id}.form`), it.version, { form: it.formKey });
    }
    case "resource": {
      const it = await first("resources", { resourceId: id, tenantId: tenant });
      const path = `/v2/resources/${it?.resourceKey}/content/binary`;
      return it && described(await download(path, it.resourceName), it.version);
    }
    case "import":
      return ofNamespace(id, tenant);
  }
}

/** The latest versions of the processes that need this definition in their own deployment. */
export async function bindersOf(bound: Reference, tenantId: Tenant): Promise<Latest[]> {
  if (bound.kind === "import") return [];
  const resourceContains = [bound.id, "bindingType", "deployment"];
  const filter = { tenantId, isLatestVersion: true, state: "ACTIVE", resourceContains };
  const items = await findAll("process-definitions", filter);
  const files = await Promise.all(items.map(ofProcess));
  return files.filter(({ needs }) => needs.some((it) => isSame(it, bound)));
}
