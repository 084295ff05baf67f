/** The latest deployed versions of definitions, with their files. */
import { get, post, request } from "../api/client.ts";
import { searchAll } from "../api/paging.ts";
import type { DecisionRequirements, Form, Resource } from "../api/schema.ts";
import type { DecisionDefinition, Definition, Found } from "../api/types.ts";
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

async function first<T>(list: string, filter: object): Promise<T | undefined> {
  const search = { filter, sort: [{ field: "version", order: "DESC" }], page: { limit: 1 } };
  return (await post<Found<T>>(`/v2/${list}/search`, search)).items[0];
}

export const latestProcess = (processDefinitionId: string, tenantId: Tenant) =>
  first<Definition>("process-definitions", { processDefinitionId, tenantId, state: "ACTIVE" });

export const latestDecision = (decisionDefinitionId: string, tenantId: Tenant) =>
  first<DecisionDefinition>("decision-definitions", { decisionDefinitionId, tenantId });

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
  const all = await searchAll<DecisionRequirements>("/v2/decision-requirements/search", { filter });
  for (const { decisionRequirementsKey: key, resourceName, version } of all.items) {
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
      const it = await first<Resource>("resources", { resourceId: id, tenantId: tenant });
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
  const { items } = await searchAll<Definition>("/v2/process-definitions/search", { filter });
  const files = await Promise.all(items.map(ofProcess));
  return files.filter(({ needs }) => needs.some((it) => isSame(it, bound)));
}
