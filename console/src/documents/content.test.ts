import { afterEach, expect, it, vi } from "vitest";
import { loadPreview, PDF } from "./content.ts";

afterEach(() => vi.unstubAllGlobals());

it.each([
  ["IMAGE/PNG; a=b, text/html", 1, "image/png"],
  [PDF, 1, PDF],
  [PDF, 25_000_001, undefined],
  ["image/svg+xml", 1, undefined],
  ["text/html", 1, undefined],
])("previews a response of %s with %i bytes as %s", async (served, length, shown) => {
  const headers = { "content-type": served, "content-length": String(length) };
  vi.stubGlobal("navigator", { pdfViewerEnabled: true });
  vi.stubGlobal("fetch", async () => new Response("x", { headers }));
  const blob = await loadPreview({ name: "a", path: "/a", contentType: PDF, size: 1 });
  expect(blob?.type).toBe(shown);
});
