/** Shows images and PDFs, with a download link for every document. */
import { useEffect, useRef, useState } from "preact/hooks";
import { many } from "../format.ts";
import { loadPreview, PDF } from "./content.ts";
import { DocumentLink } from "./link.tsx";
import { documentsIn, type StoredDocument } from "./reference.ts";

interface Sized {
  /** In pixels. */
  maxHeight: number | undefined;
}

export function DocumentPreviews({ value, maxHeight }: Sized & { value: unknown }) {
  const { documents, others } = documentsIn(value);
  return (
    <ul class="plain documents">
      {documents.map((it, at) => (
        <Preview key={it.path + at} of={it} maxHeight={maxHeight} />
      ))}
      {others > 0 && (
        <li class="warned">
          {many(others, "item is", "items are")} not shown: only references to documents on this
          server can be opened.
        </li>
      )}
      {documents.length + others === 0 && <li class="quiet">No documents</li>}
    </ul>
  );
}

function Preview({ of, maxHeight }: Sized & { of: StoredDocument }) {
  const item = useRef<HTMLLIElement>(null);
  const [content, setContent] = useState<{ url: string; type: string }>();
  const [error, setError] = useState<unknown>();
  useEffect(() => {
    const mounted = new AbortController();
    const load = async () => {
      const blob = await loadPreview(of, mounted.signal);
      if (!blob || mounted.signal.aborted) return;
      const url = URL.createObjectURL(blob);
      mounted.signal.addEventListener("abort", () => URL.revokeObjectURL(url));
      setContent({ url, type: blob.type });
    };
    const visibility = new IntersectionObserver((entries) => {
      if (!entries.some((it) => it.isIntersecting)) return;
      visibility.disconnect();
      load().catch(setError);
    });
    if (item.current) visibility.observe(item.current);
    return () => {
      visibility.disconnect();
      mounted.abort();
    };
  }, [of.path]);
  const style = maxHeight ? { maxHeight: `${maxHeight}px` } : {};
  const undecodable = () => setError(new Error("No preview: the file is not a valid image."));
  return (
    <li ref={item}>
      <DocumentLink of={of} error={error} />
      {content?.type === PDF && <iframe src={content.url} title={of.name} style={style} />}
      {content && content.type !== PDF && !error && (
        <img src={content.url} alt={of.name} style={style} onError={undecodable} />
      )}
    </li>
  );
}
