/**
 * The files that belong to a deployment: what its models are bound to, and the processes that are bound to its files.
 * Without the first, new instances fail. Without the second, a change has no effect.
 */
import type { Access } from "../access/access.ts";
import { Refusal } from "../api/client.ts";
import { type Content, contentOf, isSame, type Reference } from "./bindings.ts";
import { bindersOf, type Latest, latestFile } from "./latest.ts";
import { textOf } from "./text.ts";

export interface RelatedFile extends Latest {
  reason: string;
}

export interface Related {
  files: RelatedFile[];
  warnings: string[];
}

const nameOf = ({ kind, id }: Reference): string =>
  kind === "import" ? `the DMN file with the namespace ${id}` : `the ${kind} ${id}`;

/** What a deployment of this text would revert: definitions in it whose latest version is in another file. */
export async function reverted(
  name: string,
  text: string,
  tenant: string | undefined,
  except?: string,
): Promise<string[]> {
  const { defines } = contentOf(name, text);
  const others = defines.filter((it) => it.kind !== "import" && it.id !== except);
  const warnings: string[] = [];
  for (const definition of defines.length > 1 ? others : []) {
    const latest = await latestFile(definition, tenant);
    if (latest && latest.text !== text) {
      warnings.push(
        `${name} also has an older version of ${nameOf(definition)}. Deploying it reverts version ${latest.version}.`,
      );
    }
  }
  return warnings;
}

export async function relatedFiles(
  given: readonly File[],
  tenant: string | undefined,
  access: Access,
): Promise<Related> {
  const own = await Promise.all(given.map(async (it) => contentOf(it.name, await textOf(it))));
  const all: Content[] = [...own];
  const related: Related = { files: [], warnings: [] };
  const isIncluded = (wanted: Reference) =>
    all.some(({ defines }) => defines.some((it) => isSame(it, wanted)));
  const add = async (found: Latest, reason: string) => {
    const names = [...given, ...related.files.map((it) => it.file)].map((it) => it.name);
    const { name } = found.file;
    const file = new File([found.file], names.includes(name) ? `${names.length}-${name}` : name);
    all.push(found);
    related.files.push({ ...found, file, reason });
    related.warnings.push(...(await reverted(file.name, found.text, tenant)));
  };
  // Both loops also visit what they add.
  for (const { defines } of access.canProcess("READ_PROCESS_DEFINITION") ? all : []) {
    for (const definition of defines) {
      for (const binder of await bindersOf(definition, tenant)) {
        if (!binder.defines.some(isIncluded)) await add(binder, `bound to ${nameOf(definition)}`);
      }
    }
  }
  for (const { needs } of all) {
    for (const needed of needs) {
      if (isIncluded(needed)) continue;
      const isComputed = needed.id.startsWith("=");
      const found = isComputed ? undefined : await latestFile(needed, tenant).catch(ifForbidden);
      if (found) await add(found, `a model needs ${nameOf(needed)} in the same deployment`);
      else {
        const cause = isComputed
          ? "An expression names it"
          : "It is not deployed, or you may not read it";
        related.warnings.push(
          `A model needs ${nameOf(needed)} in the same deployment. ${cause}: add its file below, or instances will fail.`,
        );
      }
    }
  }
  return { ...related, warnings: [...new Set(related.warnings)] };
}

function ifForbidden(error: unknown): undefined {
  if (!(error instanceof Refusal && error.status === 403)) throw error;
}
