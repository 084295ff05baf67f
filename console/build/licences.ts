/** The licences of what is shipped, gathered from the packages that the bundle took its modules from. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Plugin } from "vite";

const NAME = "licences.txt";

/** Licences that can be shipped in an Apache-2.0 binary. */
const ALLOWED = /^(MIT|ISC|Apache-2\.0|BSD-[23]-Clause|\(MPL-2\.0 OR Apache-2\.0\))$/;

/** The bpmn.io licence is MIT with this condition, and has no SPDX id. */
const BPMN_IO = /^Permission is hereby granted, free of charge.*bpmn\.io project watermark/ms;

export function licences(): Plugin {
  return {
    name: "licences",
    apply: "build",
    generateBundle(_, bundle) {
      const folders = new Set<string>();
      for (const chunk of Object.values(bundle)) {
        if (chunk.type !== "chunk") continue;
        for (const id of Object.keys(chunk.modules)) {
          const folder = packageOf(id);
          if (folder !== undefined) folders.add(folder);
        }
      }
      const texts = [...folders].sort().map(licenceOf);
      this.emitFile({
        type: "asset",
        fileName: NAME,
        source: texts.join(`\n${"-".repeat(80)}\n\n`),
      });
    },
  };
}

/** The folder of the package that a module is in; nothing for our own. */
export function packageOf(module: string): string | undefined {
  const path = module.split("?")[0]?.replaceAll("\\", "/").replace("\0", "") ?? "";
  return /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0];
}

function licenceOf(folder: string): string {
  const about = JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as {
    name: string;
    version: string;
    license?: string;
  };
  const file = readdirSync(folder).find((name) => /^licen[cs]e/i.test(name));
  const text =
    file !== undefined && existsSync(join(folder, file))
      ? readFileSync(join(folder, file), "utf8")
      : "";
  if (!ALLOWED.test(about.license ?? "") && !BPMN_IO.test(text)) {
    throw new Error(
      `${about.name} has the licence "${about.license}". Review it, or leave the package out.`,
    );
  }
  return `${about.name} ${about.version} (${about.license ?? "see below"})\n\n${text.trim()}\n`;
}
