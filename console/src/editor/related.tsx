/** The other files of the open file's deployment, and what deploying it would revert. */
import { useQuery } from "@tanstack/preact-query";
import { useAccess } from "../access/context.ts";
import { address } from "../address.ts";
import { callForText } from "../api/client.ts";
import { relatedFiles, reverted } from "../processes/related.ts";
import { type Draft, fileOf, KINDS, resourceName } from "./draft.ts";
import { Warning } from "./notices.tsx";

/** As of the version that the draft is based on. The deploy dialog looks again. */
export function RelatedLinks({ draft }: { draft: Draft }) {
  const access = useAccess();
  const { base } = draft;
  const { data } = useQuery({
    queryKey: ["related-files", base?.key],
    queryFn: () => relatedFiles([fileOf(draft)], base && access.tenantOf(base), access),
    enabled: base !== undefined,
  });
  const files = data?.files.filter((it) => it.source) ?? [];
  if (files.length === 0) return null;
  return (
    <nav class="row" aria-label="Deployed together with">
      <span class="quiet">Deployed together with:</span>
      {files.map(({ file, source }) => (
        <a key={file.name} href={address(["editor"], source)}>
          {file.name}
        </a>
      ))}
    </nav>
  );
}

/** A file may hold several definitions, of which one was deployed from another file since. */
export function Reverts({ draft }: { draft: Draft }) {
  const access = useAccess();
  const { base, kind } = draft;
  const { data, error } = useQuery({
    queryKey: ["reverts", base?.key],
    queryFn: async () => {
      const text = await callForText("GET", `/v2/${KINDS[kind]}-definitions/${base?.key}/xml`);
      return reverted(resourceName(draft), text, base && access.tenantOf(base), base?.id);
    },
    enabled: base !== undefined && kind !== "form" && draft.editedAt !== undefined,
    gcTime: 0,
  });
  if (error) return <Warning>It is unknown what this would revert: {error.message}</Warning>;
  return data?.map((it) => <Warning key={it}>{it}</Warning>);
}
