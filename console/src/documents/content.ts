/** Loads the content of a document for a preview. */
import { request } from "../api/client.ts";
import type { StoredDocument } from "./reference.ts";

export const PDF = "application/pdf";

/** A blob URL has the console's origin, so types that can run scripts there, such as SVG, must stay out. */
const IMAGE = /^image\/(png|jpeg|gif|webp|avif|bmp)$/;

/** A preview is held in memory. */
const PREVIEW_BYTES_MAX = 25_000_000;

function previewType(contentType: string | null): string | undefined {
  const type = contentType?.split(";")[0]?.trim().toLowerCase() ?? "";
  // Without a PDF viewer, a frame would start a download.
  return IMAGE.test(type) || (type === PDF && navigator.pdfViewerEnabled) ? type : undefined;
}

/** The content as a blob of a passive type; nothing if the document can only be downloaded. */
export async function loadPreview(
  { path, contentType, size = 0 }: StoredDocument,
  signal?: AbortSignal,
): Promise<Blob | undefined> {
  if (!previewType(contentType) || size > PREVIEW_BYTES_MAX) return undefined;
  const response = await request("GET", path, { signal });
  // The reference may lie, so the response decides.
  const type = previewType(response.headers.get("content-type"));
  if (!type || Number(response.headers.get("content-length")) > PREVIEW_BYTES_MAX) {
    await response.body?.cancel();
    return undefined;
  }
  return new Blob([await response.blob()], { type });
}
