import { defineConfig, type Plugin } from "vite";
import { formPreact, htmPreact, woff2Only } from "./build/editors.ts";
import { licences } from "./build/licences.ts";
import { writePack } from "./build/pack.ts";

/** Where a server listens while pages are worked on: `npm run dev`. */
const SERVER = process.env.SKEP_REST_ADDRESS ?? "http://127.0.0.1:8080";

const pack: Plugin = {
  name: "pack",
  apply: "build",
  closeBundle() {
    const files = writePack("dist", "pack/console.pack");
    const bytes = files.reduce((sum, file) => sum + file.length, 0);
    console.log(`pack/console.pack: ${files.length} files, ${Math.round(bytes / 1024)} KB`);
  },
};

/** The page is served at every depth, so its URLs are absolute. The server puts `--base-path` before them. */
const absolutePage: Plugin = {
  name: "absolute-page",
  apply: "build",
  transformIndexHtml: { order: "post", handler: (html) => html.replaceAll('="./', '="/console/') },
};

export default defineConfig(({ command }) => ({
  // Relative URLs between scripts and styles work under any base path.
  base: command === "build" ? "./" : "/console/",
  build: {
    target: "es2024",
    // They know `light-dark()`; what is made for older ones gives diagrams the colours of the night.
    cssTarget: ["chrome123", "firefox120", "safari17.5"],
    modulePreload: { polyfill: false },
    chunkSizeWarningLimit: 1000,
    // The pack compresses every file anyway.
    reportCompressedSize: false,
  },
  optimizeDeps: { rolldownOptions: { plugins: [htmPreact, formPreact] } },
  plugins: [htmPreact, formPreact, woff2Only, licences(), absolutePage, pack],
  server: {
    proxy: Object.fromEntries(
      ["/v2", "/console/api", "/login", "/logout", "/oauth2"].map((path) => [path, SERVER]),
    ),
  },
}));
