/** Document references. They come from variables, so every member is untrusted. */

export const REFERENCE_MARKER = "camunda.document.type";

export interface StoredDocument {
  name: string;
  /** The API path of the content, without the base path. */
  path: string;
  /** As the reference claims them. */
  contentType: string;
  size: number | undefined;
}

const members = (it: unknown): Record<string, unknown> =>
  typeof it === "object" && it !== null ? (it as Record<string, unknown>) : {};

const text = (it: unknown): string => (typeof it === "string" && it.isWellFormed() ? it : "");

/** Browsers resolve `.` and `..` even when encoded, and some proxies decode slashes first. */
const DOT_SEGMENT = /(^|[/\\])\.\.?($|[/\\])/;

/** Control characters, and the bidirectional overrides that can disguise a file extension. */
const INVISIBLE = /[\p{Cc}\p{Bidi_Control}]/gu;

/** Reads a reference to a document on this server. Its own `url` or `endpoint` is never used. */
function storedDocument(value: unknown): StoredDocument | undefined {
  const reference = members(value);
  const [id, contentHash] = [text(reference.documentId), text(reference.contentHash)];
  if (reference[REFERENCE_MARKER] !== "camunda" || !id || !contentHash || DOT_SEGMENT.test(id))
    return undefined;
  const storeId = text(reference.storeId);
  const query = new URLSearchParams({ contentHash, ...(storeId && { storeId }) });
  const { fileName, contentType, size } = members(reference.metadata);
  return {
    name: (text(fileName).trim() || id).replace(INVISIBLE, "_"),
    path: `/v2/documents/${encodeURIComponent(id)}?${query}`,
    contentType: text(contentType),
    size: typeof size === "number" && size >= 0 ? size : undefined,
  };
}

/** The documents in a reference or a list of references, and the number of other items. */
export function documentsIn(value: unknown): { documents: StoredDocument[]; others: number } {
  const items = [value].flat().filter((it) => it !== null && it !== undefined);
  const documents = items.flatMap((it) => storedDocument(it) ?? []);
  return { documents, others: items.length - documents.length };
}
