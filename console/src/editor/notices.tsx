/** Warnings about a draft. */
import { useQuery } from "@tanstack/preact-query";
import type { ComponentChildren } from "preact";
import { useAccess } from "../access/context.ts";
import { address } from "../address.ts";
import { count } from "../format.ts";
import { Icon } from "../parts/icon.tsx";
import { Time } from "../parts/small.tsx";
import { latestDecision, latestForm, latestProcess } from "../processes/latest.ts";
import { type Draft, KINDS, type Kind } from "./draft.ts";
import { useDraftStore } from "./use-draft.ts";

export function Warning({ children }: { children: ComponentChildren }) {
  return (
    <div class="told warned" role="alert">
      <Icon name="incident" /> <div>{children}</div>
    </div>
  );
}

const POLL_MS = 10_000;

const READ = {
  bpmn: "PROCESS_DEFINITION:READ_PROCESS_DEFINITION",
  dmn: "DECISION_DEFINITION:READ_DECISION_DEFINITION",
  form: "RESOURCE:READ",
} as const;

async function latestOf(kind: Kind, id: string, tenant: string | undefined) {
  if (kind === "form") {
    const it = await latestForm(id, tenant);
    return it && { key: it.formKey, version: it.version };
  }
  const it = await (kind === "bpmn" ? latestProcess : latestDecision)(id, tenant);
  if (!it) return undefined;
  const key = "processDefinitionKey" in it ? it.processDefinitionKey : it.decisionDefinitionKey;
  return { key, version: it.version };
}

/** The latest version, if it is newer than the draft's base. */
export function useNewerVersion({ kind, base }: Draft) {
  const access = useAccess();
  const enabled = base !== undefined;
  const query = useQuery({
    queryKey: ["newer-version", kind, base],
    queryFn: async () => {
      if (!base) return null;
      if (!access.can(READ[kind], base.id)) throw new Error("you may not read its versions.");
      const it = await latestOf(kind, base.id, access.tenantOf(base));
      return it && it.version > base.version ? it : null;
    },
    enabled,
    refetchInterval: POLL_MS,
  });
  const check = async () => (enabled ? (await query.refetch()).data : null);
  return { newer: query.data ?? undefined, error: query.error, check };
}

export function NewerVersion(props: { draft: Draft; found: ReturnType<typeof useNewerVersion> }) {
  const { base, kind } = props.draft;
  const { newer, error } = props.found;
  if (error)
    return <Warning>It is unknown whether a newer version exists: {error.message}</Warning>;
  if (!newer || !base) return null;
  return (
    <Warning>
      Version {newer.version} of {base.id} is deployed, but you are editing version {base.version}.
      Your deployment would revert its changes.{" "}
      <a href={address(["editor"], { [KINDS[kind]]: newer.key })}>Open version {newer.version}</a>
    </Warning>
  );
}

/** Links to the user's other drafts of the same definition. */
export function OtherDrafts({ draft }: { draft: Draft }) {
  const store = useDraftStore();
  const { base, kind } = draft;
  if (!base || draft.editedAt !== undefined) return null;
  const other = store
    .list()
    .find(
      (it) => it.kind === kind && it.base?.id === base.id && it.base.tenantId === base.tenantId,
    );
  if (!other) return null;
  return (
    <Warning>
      You have a draft of {base.id} from <Time at={other.editedAt} />.{" "}
      <a href={address(["editor"], { draft: other.id })}>Continue the draft</a>
    </Warning>
  );
}

const LOSSES_LISTED = 5;

export function NotShown({ of }: { of: readonly string[] }) {
  if (of.length === 0) return null;
  return <Warning>This layout is generated. Not shown, but kept: {of.join(", ")}.</Warning>;
}

export function Losses({ of, children }: { of: readonly string[]; children: ComponentChildren }) {
  if (of.length === 0) return null;
  const items = (losses: readonly string[]) => (
    <ul class="changes">
      {losses.map((it, at) => (
        <li key={at}>{it}</li>
      ))}
    </ul>
  );
  return (
    <Warning>
      {children}
      {items(of.slice(0, LOSSES_LISTED))}
      {of.length > LOSSES_LISTED && (
        <details>
          <summary>{count(of.length - LOSSES_LISTED)} more</summary>
          {items(of.slice(LOSSES_LISTED))}
        </details>
      )}
    </Warning>
  );
}
