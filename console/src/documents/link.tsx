/** Download links for documents. */
import { useMutation } from "@tanstack/preact-query";
import { request } from "../api/client.ts";
import { PREFIX } from "../base-path.ts";
import { bytes } from "../format.ts";
import { Failed } from "../parts/small.tsx";
import type { StoredDocument } from "./reference.ts";
import "./documents.css";

/** The browser streams a download to disk but hides why it fails, so a first request checks the status. */
async function download({ path, name }: StoredDocument): Promise<void> {
  await (await request("GET", path, {})).body?.cancel();
  Object.assign(document.createElement("a"), { href: PREFIX + path, download: name }).click();
}

export function DocumentLink({ of, error }: { of: StoredDocument; error?: unknown }) {
  const save = useMutation({ mutationFn: download });
  return (
    <>
      <a
        href={PREFIX + of.path}
        download={of.name}
        aria-label={`Download ${of.name}`}
        onClick={(event) => {
          event.preventDefault();
          save.mutate(of);
        }}
      >
        {of.name}
      </a>
      {of.size !== undefined && <span class="quiet"> {bytes(of.size)}</span>}
      <Failed error={save.error ?? error} />
    </>
  );
}

export function DocumentLinks({ documents }: { documents: readonly StoredDocument[] }) {
  return (
    <ul class="plain documents links">
      {documents.map((it, at) => (
        <li key={it.path + at}>
          <DocumentLink of={it} />
        </li>
      ))}
    </ul>
  );
}
