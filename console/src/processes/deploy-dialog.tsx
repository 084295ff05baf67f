/** Shows what files would change, and deploys them. */

import { useMutation, useQueryClient } from "@tanstack/preact-query";
import type { ComponentChildren } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { TenantSelect, useTenantFilter, useTenants } from "../access/tenants.tsx";
import { Refusal } from "../api/client.ts";
import { Diagram } from "../diagram/diagram.tsx";
import { bytes } from "../format.ts";
import { ConfirmFooter, Dialog } from "../parts/dialog.tsx";
import { lazy } from "../parts/lazy.tsx";
import { Failed, Loading } from "../parts/small.tsx";
import { accused, type Deployment, type Dropped, deploy, KINDS, look } from "./deploy.ts";
import { Deployed } from "./deployed.tsx";
import { type Related, relatedFiles } from "./related.ts";
import { RelatedList } from "./related-list.tsx";

const DecisionImpact = lazy(
  async () => (await import("../versions/decision-impact.tsx")).DecisionImpact,
);
const FileDiff = lazy(async () => (await import("../versions/file-diff.tsx")).FileDiff);

interface Props {
  files: readonly File[];
  /** The preselected tenant; by default that of the URL. */
  tenant?: string | undefined;
  /** Warnings. */
  children?: ComponentChildren;
  /** Replaces the comparison of the first file. */
  preview?: ComponentChildren;
  /** The most likely step after the deployment. */
  next?: ComponentChildren;
  /** Throws if the user has to look again before deploying. */
  verify?: () => Promise<void>;
  onDeployed?: (deployment: Deployment) => void;
  onClose: () => void;
}

const findRelated: typeof relatedFiles = (...parameters) =>
  relatedFiles(...parameters).catch(({ message }: Error) => ({
    files: [],
    warnings: [`It is unknown which files belong to this deployment: ${message}`],
  }));

const fingerprint = ({ files, warnings }: Related): string =>
  JSON.stringify([files.map((it) => [it.file.name, it.version]), warnings]);

export function DeployDialog({
  verify,
  onDeployed,
  onClose,
  children,
  preview,
  next,
  ...given
}: Props) {
  const [added, setAdded] = useState<File[]>([]);
  const files = useMemo(() => [...given.files, ...added], [given.files, added]);
  const client = useQueryClient();
  const [looked, setLooked] = useState<Dropped[]>();
  const [related, setRelated] = useState<Related>();
  const [omitted, setOmitted] = useState<ReadonlySet<string>>(new Set());
  const [failure, setFailure] = useState<unknown>();
  const access = useAccess();
  const filter = useTenantFilter();
  const [chosen, setChosen] = useState(given.tenant ?? filter);
  const [only, other] = useTenants();
  const { multiTenancy } = access.session;
  const tenant = multiTenancy ? chosen || (other ? undefined : only) : undefined;
  const needsTenant = multiTenancy && tenant === undefined;
  useEffect(() => {
    setLooked(needsTenant ? files.map((file) => ({ file, changes: [] })) : undefined);
    setRelated(undefined);
    setFailure(undefined);
    if (needsTenant) return;
    let isCurrent = true;
    Promise.all(files.map((file) => look(file, tenant, access))).then(
      (it) => isCurrent && setLooked(it),
      (error) => isCurrent && setFailure(error),
    );
    findRelated(files, tenant, access).then((it) => isCurrent && setRelated(it));
    return () => {
      isCurrent = false;
    };
  }, [files, tenant, needsTenant, access]);
  const sent = useMutation({
    mutationFn: async () => {
      await verify?.();
      const now = await findRelated(files, tenant, access);
      if (related && fingerprint(now) !== fingerprint(related)) {
        setRelated(now);
        throw new Error(
          "The files that belong to this deployment have changed meanwhile. Check the list above, and deploy again.",
        );
      }
      const others = related?.files.map((it) => it.file).filter((it) => !omitted.has(it.name));
      return deploy([...files, ...(others ?? [])], tenant);
    },
    onSuccess: (deployment) => {
      onDeployed?.(deployment);
      return client.invalidateQueries();
    },
  });
  return (
    <Dialog title="Deploy" onClose={onClose}>
      <div class="stack">
        {children}
        {!sent.data && <TenantSelect value={tenant} empty="choose…" onChange={setChosen} />}
        {((!looked && !failure) || (!related && !needsTenant)) && <Loading />}
        <Failed error={failure} />
        {looked?.map((it) => (
          <section key={it.file.name}>
            <h3>
              {it.file.name} <span class="quiet">{bytes(it.file.size)}</span>
            </h3>
            {!sent.data &&
              ((it.file === files[0] && preview) || <Preview dropped={it} tenant={tenant} />)}
            {it.model && sent.error instanceof Refusal && (
              <Findings dropped={it} refusal={sent.error.message} />
            )}
          </section>
        ))}
        {!sent.data && related && (
          <RelatedList related={related} omitted={omitted} onChange={setOmitted} />
        )}
        {!sent.data && (
          <label class="field">
            Deploy together with other files
            <input
              type="file"
              multiple
              accept={KINDS}
              onChange={(event) => setAdded([...(event.currentTarget.files ?? [])])}
            />
          </label>
        )}
        <Failed error={sent.error} />
        {sent.data ? (
          <Deployed deployment={sent.data} next={next} onClose={onClose} />
        ) : (
          <ConfirmFooter
            onCancel={onClose}
            disabled={sent.isPending || !related}
            onConfirm={() => sent.mutate()}
          >
            Deploy
          </ConfirmFooter>
        )}
      </div>
    </Dialog>
  );
}

/** The diagram with marks at the elements that the server named. */
function Findings({ dropped: { model, file }, refusal }: { dropped: Dropped; refusal: string }) {
  const named = model ? accused(model, refusal) : [];
  if (!model || named.length === 0) return null;
  const badges = new Map(named.map((id) => [id, { active: 0, incidents: 1 }]));
  return (
    <Diagram xml={model.xml} label={`${file.name} with its validation errors`} badges={badges} />
  );
}

/** The comparison of a file with its deployed version. */
function Preview({ dropped, tenant }: { dropped: Dropped; tenant: string | undefined }) {
  const { changes, model, deployedXml, dmn } = dropped;
  const [showsDiff, setShowsDiff] = useState(false);
  return (
    <>
      <ul class="changes">
        {changes.map((change) => (
          <li key={change}>{change}</li>
        ))}
      </ul>
      {model && deployedXml !== undefined && (
        <details onToggle={(event) => setShowsDiff(event.currentTarget.open)}>
          <summary>Compare with the deployed XML</summary>
          {showsDiff && <FileDiff before={deployedXml} after={model.xml} />}
        </details>
      )}
      {dmn && <DecisionImpact xml={dmn} tenantId={tenant} />}
    </>
  );
}
