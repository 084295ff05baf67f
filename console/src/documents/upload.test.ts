import { afterEach, expect, it, vi } from "vitest";
import { Uploads } from "./upload.ts";

afterEach(() => vi.unstubAllGlobals());

it("uploads only submitted files, each once across retries, even if they share a name", async () => {
  const sent: string[] = [];
  vi.stubGlobal("fetch", async (_: string, { body }: { body: FormData }) => {
    const id = await (body.get("file") as File).text();
    return sent.push(id) === 2
      ? Response.json({ detail: "Disk full." }, { status: 507 })
      : Response.json({ id });
  });
  const chosen = (...contents: string[]) => contents.map((it) => new File([it], "scan.png"));
  const files = new Map(Object.entries({ shown: chosen("a", "b"), hidden: chosen("c") }));
  const uploads = new Uploads(() => {});
  const data = { note: null, rows: [{ scans: "shown" }] };
  await expect(uploads.resolve(structuredClone(data), files)).rejects.toMatchObject({
    title: "scan.png was not uploaded",
    message: "Disk full.",
  });
  await uploads.resolve(data, files);
  expect(data).toEqual({ note: null, rows: [{ scans: [{ id: "a" }, { id: "b" }] }] });
  expect(sent).toEqual(["a", "b", "b"]);
});

it("names the tenant, unless the gateway is of an earlier release", async () => {
  const urls: string[] = [];
  vi.stubGlobal("fetch", async (url: string) =>
    urls.push(String(url).replace(/.*\/v2/, "")) === 2
      ? Response.json({ detail: "unknown field `tenantId`" }, { status: 400 })
      : Response.json({}),
  );
  const files = new Map([["key", [new File(["a"], "a"), new File(["b"], "b")]]]);
  await new Uploads(() => {}, undefined, "<default>").resolve({ scans: "key" }, files);
  const named = "/documents?tenantId=%3Cdefault%3E";
  expect(urls).toEqual([named, named, "/documents"]);
});
