/** Files that somebody dropped: what they would change, and what the server says of them. */

import type { Access } from "../access/access.ts";
import { call, callForText, post } from "../api/client.ts";
import type { Deployment } from "../api/schema.ts";
import type { Definition, Found } from "../api/types.ts";
import { type Model, readModel } from "../model/model.ts";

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
  if (/\.form$/i.test(file.name))
    return { file, changes: ["Not compared with a deployed version: the API cannot search forms"] };
  if (!/\.(bpmn|xml)$/i.test(file.name)) return { file, changes: [] };
  const model = readModel(await textOf(file));
  const processes = [...model.elements.values()].filter(
    (it) => it.kind === "process" && access.canProcess("READ_PROCESS_DEFINITION", it.id),
  );
  const found = await Promise.all(processes.map(({ id }) => changesOf(id, tenant, model)));
  const deployedXml = found.find((it) => it.deployedXml)?.deployedXml;
  return { file, model, deployedXml, changes: [...new Set(found.flatMap((it) => it.changes))] };
}

/** Decodes UTF-16, the encoding of the XML declaration, or UTF-8. */
export async function textOf(file: File, options?: TextDecoderOptions): Promise<string> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  const isWide = (bytes[0] === 0xff && bytes[1] === 0xfe) || (bytes[1] === 0 && bytes[0] !== 0);
  const isWideBig = (bytes[0] === 0xfe && bytes[1] === 0xff) || (bytes[0] === 0 && bytes[1] !== 0);
  const head = new TextDecoder().decode(bytes.subarray(0, 200));
  const declared = /^<\?xml[^>]*\sencoding\s*=\s*["'](iso-8859-\d+|windows-125\d|latin1)["']/i.exec(
    head,
  )?.[1];
  const encoding = isWide ? "utf-16le" : isWideBig ? "utf-16be" : (declared ?? "utf-8");
  return new TextDecoder(encoding, options).decode(bytes);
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
