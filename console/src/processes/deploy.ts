/** Files that somebody dropped: what they would change, and what the server says of them. */

import type { Access } from "../access/access.ts";
import { call, callForText, post } from "../api/client.ts";
import type { Deployment } from "../api/schema.ts";
import type { Definition, Found } from "../api/types.ts";
import { type Model, readModel } from "../model/model.ts";
import { contentOf } from "./bindings.ts";
import { latestForm } from "./latest.ts";
import { textOf } from "./text.ts";

/** Files that a deployment takes. */
export const KINDS = ".bpmn,.dmn,.form,.xml,.json,.rpa";

export interface Dropped {
  file: File;
  /** What is different from the newest version. */
  changes: string[];
  /** Of a BPMN file. */
  model?: Model;
  /** The newest deployed version of a BPMN file. */
  deployedXml?: string | undefined;
  /** The text of a DMN file. */
  dmn?: string;
}

export async function look(
  file: File,
  tenant: string | undefined,
  access: Access,
): Promise<Dropped> {
  if (/\.dmn$/i.test(file.name)) return { file, changes: [], dmn: await textOf(file) };
  if (/\.form$/i.test(file.name)) return { file, changes: await formChanges(file, tenant, access) };
  if (!/\.(bpmn|xml)$/i.test(file.name)) return { file, changes: [] };
  const model = readModel(await textOf(file));
  const processes = [...model.elements.values()].filter(
    (it) => it.kind === "process" && access.canProcess("READ_PROCESS_DEFINITION", it.id),
  );
  const found = await Promise.all(processes.map(({ id }) => changesOf(id, tenant, model)));
  const deployedXml = found.find((it) => it.deployedXml)?.deployedXml;
  return { file, model, deployedXml, changes: [...new Set(found.flatMap((it) => it.changes))] };
}

async function formChanges(
  file: File,
  tenant: string | undefined,
  access: Access,
): Promise<string[]> {
  const text = await textOf(file);
  const [form] = contentOf(file.name, text).defines;
  if (!form || !access.can("RESOURCE:READ", form.id)) return [];
  const latest = await latestForm(form.id, tenant);
  if (!latest) return [`${form.id} is new`];
  return [
    `The file ${latest.schema === text ? "is identical to" : "differs from"} version ${latest.version} of ${form.id}`,
  ];
}

async function changesOf(
  process: string,
  tenant: string | undefined,
  model: Model,
): Promise<Pick<Dropped, "changes" | "deployedXml">> {
  const { items } = await post<Found<Definition>>("/v2/process-definitions/search", {
    filter: { processDefinitionId: process, tenantId: tenant, isLatestVersion: true },
  });
  const [newest] = items;
  if (!newest) return { changes: [`${process} is new`] };
  const path = `/v2/process-definitions/${newest.processDefinitionKey}/xml`;
  const deployedXml = await callForText("GET", path);
  const { summarize } = await import("../versions/change-summary.ts");
  return {
    changes: await summarize(deployedXml, model.xml, `version ${newest.version} of ${process}`),
    deployedXml,
  };
}

export type { Deployment };

export function deploy(files: readonly File[], tenant: string | undefined): Promise<Deployment> {
  const form = new FormData();
  for (const file of files) form.append("resources", file, file.name);
  if (tenant) form.append("tenantId", tenant);
  return call<Deployment>("POST", "/v2/deployments", { body: form });
}

/** Elements that a refusal names, to be marked in the diagram. */
export const accused = (model: Model, refusal: string): string[] =>
  [...model.elements.keys()].filter((id) => refusal.split(/[^\w.-]+/).includes(id));
