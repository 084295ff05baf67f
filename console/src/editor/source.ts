/** Loads the file that the editor's URL names. */
import { callForText, get } from "../api/client.ts";
import type { Form } from "../api/schema.ts";
import type { DecisionDefinition, Definition } from "../api/types.ts";
import { latestDecision, latestForm, latestProcess } from "../processes/latest.ts";
import { textOf } from "../processes/text.ts";
import { type Base, type Draft, declaringUtf8, type Kind, kindOf, randomId } from "./draft.ts";
import type { Drafts } from "./drafts.ts";
import { template } from "./templates.ts";

/** The query parameters that name a source. An id opens the latest version, as do a `task` and the `start` form of a process. */
const PARAMETERS = [
  "draft",
  "new",
  "process",
  "decision",
  "form",
  "processId",
  "decisionId",
  "formId",
  "task",
  "start",
] as const;

export interface Source {
  parameter: (typeof PARAMETERS)[number];
  value: string;
}

export function sourceOf(query: URLSearchParams): Source | undefined {
  const parameter = PARAMETERS.find((it) => query.get(it));
  return parameter && { parameter, value: query.get(parameter) ?? "" };
}

const opened = (kind: Kind, name: string, text: string, base?: Base): Draft => ({
  id: randomId(),
  kind,
  name,
  text: declaringUtf8(text),
  base,
  removed: [],
});

export async function load(
  { parameter, value }: Source,
  store: Drafts,
  tenant?: string,
): Promise<Draft> {
  const missing = () => fail(`${value} is not deployed, or you may not read it.`);
  const key = encodeURIComponent(value);
  switch (parameter) {
    case "draft":
      return (
        store.get(value) ??
        fail("This draft was deployed or discarded, or belongs to another user or browser.")
      );
    case "new": {
      const kind = kindOf(`.${value}`) ?? fail(`Expected bpmn, dmn or form, but found "${value}".`);
      const { id, text } = template(kind);
      return opened(kind, `${id}.${kind}`, text);
    }
    case "process": {
      const [it, xml] = await withXml<Definition>(`/v2/process-definitions/${key}`);
      return opened("bpmn", it.resourceName, xml, baseOf(value, it.processDefinitionId, it));
    }
    case "decision": {
      const [it, xml] = await withXml<DecisionDefinition>(`/v2/decision-definitions/${key}`);
      const name = `${it.decisionRequirementsId}.dmn`;
      return opened("dmn", name, xml, baseOf(value, it.decisionDefinitionId, it));
    }
    case "form":
      return loadForm(`/v2/forms/${key}`);
    case "processId": {
      const it = (await latestProcess(value, tenant)) ?? missing();
      return load({ parameter: "process", value: it.processDefinitionKey }, store);
    }
    case "decisionId": {
      const it = (await latestDecision(value, tenant)) ?? missing();
      return load({ parameter: "decision", value: it.decisionDefinitionKey }, store);
    }
    case "formId":
      return draftOf((await latestForm(value, tenant)) ?? missing());
    case "task":
      return withLatest(await loadForm(`/v2/user-tasks/${key}/form`));
    case "start":
      return withLatest(await loadForm(`/v2/process-definitions/${key}/form`));
  }
}

const withXml = <T>(path: string) => Promise.all([get<T>(path), callForText("GET", `${path}/xml`)]);

export const baseOf = (key: string, id: string, it: Pick<Base, "version" | "tenantId">): Base => ({
  key,
  id,
  version: it.version,
  tenantId: it.tenantId,
});

const draftOf = (it: Form): Draft =>
  opened("form", `${it.formId}.form`, it.schema, baseOf(it.formKey, it.formId, it));

const loadForm = async (path: string): Promise<Draft> =>
  draftOf((await get<Form | undefined>(path)) ?? fail("There is no deployed form to edit."));

/** If the latest version cannot be read, the workspace says so. */
async function withLatest(draft: Draft): Promise<Draft> {
  const { base } = draft;
  const latest = base && (await latestForm(base.id, base.tenantId).catch(() => undefined));
  return latest ? draftOf(latest) : draft;
}

/** A deployment's limit. */
const FILE_BYTES_MAX = 4 * 1024 * 1024;

export async function loadFile(file: File): Promise<Draft> {
  const kind = kindOf(file.name) ?? fail(`${file.name} is not a .bpmn, .dmn or .form file.`);
  if (file.size > FILE_BYTES_MAX) fail(`${file.name} exceeds the 4 MB of a deployment. Split it.`);
  const text = await textOf(file, { fatal: true }).catch(() =>
    fail(`${file.name} is not valid in its encoding. Save it as UTF-8.`),
  );
  return { ...opened(kind, file.name, text), editedAt: Date.now() };
}

function fail(message: string): never {
  throw new Error(message);
}
