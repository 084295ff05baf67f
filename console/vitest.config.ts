import { defineConfig } from "vitest/config";

/** A page in a browser on a busy machine; nothing is measured by it. */
const PAGE_MS = 60_000;

export default defineConfig({
  test: {
    projects: [
      { test: { name: "parts", include: ["src/**/*.test.ts", "build/**/*.test.ts"] } },
      {
        test: {
          name: "pages",
          include: ["test/**/*.test.ts"],
          globalSetup: "test/global-setup.ts",
          setupFiles: "test/setup.ts",
          testTimeout: PAGE_MS,
          hookTimeout: PAGE_MS,
          // They share one server and its clock.
          fileParallelism: false,
          // Playwright is then loaded once, not once per file.
          isolate: false,
        },
      },
    ],
  },
});
