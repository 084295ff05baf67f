/** Build fixes for the editors of bpmn.io. */
import type { Plugin } from "vite";

/** The icon fonts of the editors come in five formats, of which every supported browser takes WOFF2. */
export const woff2Only: Plugin = {
  name: "woff2-only",
  enforce: "pre",
  transform: {
    filter: { id: /-font\/css\/\w+\.css/ },
    handler: (css) =>
      css
        .replace(/src:[^}]*?(url\('[^'?]*\.woff2)[^;]*;/, "src: $1') format('woff2');")
        .replace(/\/\*.*?\*\//gs, ""),
  },
};

/**
 * diagram-js renders its menus with its own Preact 10, from templates of `htm`. That package declares no dependency on
 * Preact and would get the console's, whose nodes Preact 10 silently ignores.
 */
export const htmPreact: Plugin = {
  name: "htm-preact",
  enforce: "pre",
  resolveId: {
    filter: { id: /^preact$/ },
    async handler(id, importer) {
      if (!importer?.includes("/node_modules/htm/")) return null;
      const owner = await this.resolve("@bpmn-io/diagram-js-ui", importer);
      return this.resolve(id, owner?.id);
    },
  },
};

/**
 * The form editor renders the viewer's components, whose hooks work only within one Preact. npm gives each of the two
 * packages its own Preact 10, because the console's version 11 takes the shared place.
 */
export const formPreact: Plugin = {
  name: "form-preact",
  enforce: "pre",
  resolveId: {
    filter: { id: /^preact(\/|$)/ },
    async handler(id, importer) {
      if (!importer?.includes("/node_modules/@bpmn-io/form-js-editor/")) return null;
      const owner = await this.resolve("@bpmn-io/form-js-viewer", importer);
      return this.resolve(id, owner?.id);
    },
  },
};
