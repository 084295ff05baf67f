/** Uploads the files that were chosen in a form. */
import { post, Refusal, Unreachable } from "../api/client.ts";

/** The uploads of one form. It remembers their references, so a retry sends only what is missing. */
export class Uploads {
  private readonly references = new WeakMap<File, unknown>();

  constructor(
    private readonly onStart: (file: File) => void,
    private readonly signal?: AbortSignal,
    /** The tenant that owns the documents, if there are tenants. */
    private readonly tenant?: string,
  ) {}

  /**
   * Replaces each key of `files` in the data with a list of references, in place. Files whose key does not occur, such
   * as those of a hidden field, are not uploaded.
   */
  async resolve(data: object, files: ReadonlyMap<string, readonly File[]>): Promise<void> {
    for (const [name, value] of Object.entries(data)) {
      const chosen = files.get(value);
      if (chosen) {
        const references = [];
        for (const file of chosen) references.push(await this.referenceOf(file));
        Object.assign(data, { [name]: references });
      } else if (typeof value === "object" && value !== null) {
        await this.resolve(value, files);
      }
    }
  }

  private async referenceOf(file: File): Promise<unknown> {
    if (!this.references.has(file)) {
      this.onStart(file);
      this.references.set(file, await upload(file, this.tenant, this.signal));
    }
    return this.references.get(file);
  }
}

/** One request per file: a batch reports failures by file name, which two files can share. */
async function upload(file: File, tenant?: string, signal?: AbortSignal): Promise<unknown> {
  // Browsers escape quotes in the name of a part, so the metadata has the exact name.
  const metadata = { fileName: file.name, contentType: file.type || "application/octet-stream" };
  const body = new FormData();
  body.append("metadata", new Blob([JSON.stringify(metadata)], { type: "application/json" }));
  body.append("file", file);
  const send = (query: string) => post(`/v2/documents${query}`, body, signal);
  try {
    return await send(tenant ? `?tenantId=${encodeURIComponent(tenant)}` : "").catch((cause) => {
      // A gateway that is not upgraded yet has no tenants for documents.
      if (String(cause).includes("unknown field `tenantId`")) return send("");
      throw cause;
    });
  } catch (cause) {
    const title = `${file.name} was not uploaded`;
    if (cause instanceof Refusal) throw new Refusal(cause.status, title, cause.message);
    if (!(cause instanceof Unreachable)) throw cause;
    // `fetch` reports all three alike.
    throw new Error(
      `${title}: the server is unreachable, the file is too large, or it changed after you chose it. Your input is kept.`,
      { cause },
    );
  }
}
