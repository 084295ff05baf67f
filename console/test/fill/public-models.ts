/** The largest public models of `../shared/models`, read in place and isolated from the tests in memory. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../server-process.ts";

const FOLDER = join(ROOT, "../shared/models");

/** Enough for nested and ad-hoc sub-processes and non-Latin names; each costs a deployment. */
const MODELS = 10;

export interface PublicModel {
  file: string;
  xml: string;
  process: string;
  /** Its first service or send task outside any sub-process, where an instance can start. */
  task: string;
}

/**
 * Prefixes process ids, job types and message and signal names, so that neither a test nor a connector runtime can address
 * them, and moves timers beyond any test's virtual time.
 */
function isolated(xml: string, prefix: string): string {
  const processes = [...xml.matchAll(/<(?:\w+:)?process\b[^>]*? id="([^"]+)"/g)].map((it) => it[1]);
  return xml
    .replace(/\b(id|bpmnElement|processRef|processId)="([^"]+)"/g, (all, name, id) =>
      processes.includes(id) ? `${name}="${prefix}${id}"` : all,
    )
    .replace(/<zeebe:taskDefinition\b[^>]*? type="(?!=)/g, `$&${prefix}`)
    .replace(/<(?:\w+:)?(?:message|signal)\b[^>]*? name="(?!=)/g, `$&${prefix}`)
    .replace(
      /<(\w+:|)(time(?:Date|Duration|Cycle))\b[^>]*>[^<]*<\/\1\2>/g,
      "<$1timeDate>2999-01-01T00:00:00Z</$1timeDate>",
    );
}

/** Removes sub-processes, innermost first. */
function topLevel(xml: string): string {
  const rest = xml.replace(/<([\w:]*[sS]ubProcess)\b(?:(?!<[\w:]*[sS]ubProcess\b).)*?<\/\1>/gs, "");
  return rest === xml ? xml : topLevel(rest);
}

/** Largest first. Empty if the folder is absent. */
export function publicModels(prefix: string): PublicModel[] {
  if (!existsSync(FOLDER)) return [];
  const read = (file: string) => readFileSync(join(FOLDER, file), "utf8");
  return read("index.tsv")
    .split("\n")
    .map((row) => row.split("\t"))
    .flatMap(([file = "", valid]) => (file.endsWith(".bpmn") && valid === "yes" ? [file] : []))
    .map((file) => ({ file, text: read(file) }))
    .sort((a, b) => b.text.length - a.text.length)
    .slice(0, MODELS)
    .map(({ file, text }) => {
      const xml = isolated(text, prefix);
      const firstId = (tag: string) =>
        topLevel(xml).match(new RegExp(`<(?:\\w+:)?${tag}\\b[^>]*? id="([^"]+)"`))?.[1] ?? "";
      return { file, xml, process: firstId("process"), task: firstId("(?:service|send)Task") };
    });
}
