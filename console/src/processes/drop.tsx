/** Deploys what is dropped, after it said what changes. */

import { useMutation, useQueryClient } from "@tanstack/preact-query";
import { useEffect, useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { TenantSelect, useTenantFilter, useTenants } from "../access/tenants.tsx";
import { address } from "../address.ts";
import { Refusal } from "../api/client.ts";
import { Diagram } from "../diagram/diagram.tsx";
import { bytes } from "../format.ts";
import { Dialog, DialogFooter } from "../parts/dialog.tsx";
import { Icon } from "../parts/icon.tsx";
import { lazy } from "../parts/lazy.tsx";
import { Failed, Loading } from "../parts/small.tsx";
import { accused, type Deployment, type Dropped, deploy, KINDS, look } from "./deploy.ts";

const DecisionImpact = lazy(
  async () => (await import("../versions/decision-impact.tsx")).DecisionImpact,
);

/** Files may be dropped anywhere on the page, or chosen. */
export function DropField() {
  const [files, setFiles] = useState<File[]>();
  const [isOver, setIsOver] = useState(false);
  const chooser = useRef<HTMLInputElement>(null);
  useEffect(() => {
    const has = (event: DragEvent) => event.dataTransfer?.types.includes("Files") ?? false;
    const over = (event: DragEvent) => {
      if (!has(event)) return;
      event.preventDefault();
      setIsOver(true);
    };
    const left = (event: DragEvent) => event.relatedTarget === null && setIsOver(false);
    const dropped = (event: DragEvent) => {
      if (!has(event)) return;
      event.preventDefault();
      setIsOver(false);
      setFiles([...(event.dataTransfer?.files ?? [])]);
    };
    addEventListener("dragover", over);
    addEventListener("dragleave", left);
    addEventListener("drop", dropped);
    return () => {
      removeEventListener("dragover", over);
      removeEventListener("dragleave", left);
      removeEventListener("drop", dropped);
    };
  }, []);
  return (
    <div class={`drop ${isOver ? "over" : ""}`}>
      <p>
        Drop .bpmn, .dmn or .form files here, or{" "}
        <button type="button" onClick={() => chooser.current?.click()}>
          choose files
        </button>
      </p>
      <input
        ref={chooser}
        type="file"
        multiple
        hidden
        accept={KINDS}
        aria-label="Files to deploy"
        onChange={(event) => {
          setFiles([...(event.currentTarget.files ?? [])]);
          event.currentTarget.value = "";
        }}
      />
      {files && files.length > 0 && (
        <DeployDialog files={files} onClose={() => setFiles(undefined)} />
      )}
    </div>
  );
}

function DeployDialog({ files, onClose }: { files: File[]; onClose: () => void }) {
  const client = useQueryClient();
  const [looked, setLooked] = useState<Dropped[]>();
  const [failure, setFailure] = useState<unknown>();
  const access = useAccess();
  const [chosen, setChosen] = useState(useTenantFilter());
  const [only, other] = useTenants();
  const { multiTenancy } = access.session;
  const tenant = multiTenancy ? chosen || (other ? undefined : only) : undefined;
  const needsTenant = multiTenancy && tenant === undefined;
  useEffect(() => {
    setLooked(needsTenant ? files.map((file) => ({ file, changes: [] })) : undefined);
    setFailure(undefined);
    if (needsTenant) return;
    let isCurrent = true;
    Promise.all(files.map((file) => look(file, tenant, access))).then(
      (it) => isCurrent && setLooked(it),
      (error) => isCurrent && setFailure(error),
    );
    return () => {
      isCurrent = false;
    };
  }, [files, tenant, needsTenant, access]);
  const sent = useMutation({
    mutationFn: () => deploy(files, tenant),
    onSuccess: () => client.invalidateQueries(),
  });
  return (
    <Dialog title="Deploy" onClose={onClose}>
      <div class="stack">
        {!sent.data && <TenantSelect value={tenant} empty="choose…" onChange={setChosen} />}
        {!looked && !failure && <Loading />}
        <Failed error={failure} />
        {looked?.map((it) => (
          <section key={it.file.name}>
            <h3>
              {it.file.name} <span class="quiet">{bytes(it.file.size)}</span>
            </h3>
            {!sent.data && (
              <ul class="changes">
                {it.changes.map((change) => (
                  <li key={change}>{change}</li>
                ))}
              </ul>
            )}
            {it.dmn && !sent.data && <DecisionImpact xml={it.dmn} tenantId={tenant} />}
            {it.model && sent.error instanceof Refusal && (
              <Findings dropped={it} refusal={sent.error.message} />
            )}
          </section>
        ))}
        <Failed error={sent.error} />
        {sent.data ? (
          <Deployed deployment={sent.data} tenant={tenant} onClose={onClose} />
        ) : (
          <DialogFooter onCancel={onClose}>
            <button
              type="button"
              class="main"
              disabled={sent.isPending || needsTenant}
              onClick={() => sent.mutate()}
            >
              Deploy
            </button>
          </DialogFooter>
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

interface DeployedProps {
  deployment: Deployment;
  tenant: string | undefined;
  onClose: () => void;
}

function Deployed({ deployment, tenant, onClose }: DeployedProps) {
  return (
    <>
      <ul class="plain">
        {deployment.deployments.map((entry) => {
          const [it] = Object.values(entry).filter((one) => one !== null);
          const process = it?.processDefinitionId;
          return (
            <li class="told" key={JSON.stringify(entry)}>
              <Icon name="done" />
              <span>
                {process ? (
                  <a href={address(["processes"], { process, tenant })} onClick={onClose}>
                    {process} version {it?.processDefinitionVersion}
                  </a>
                ) : (
                  `${it?.resourceName ?? "resource"} version ${it?.version ?? ""}`
                )}
              </span>
              {process && Number(it?.processDefinitionVersion) > 1 && (
                <a href={address(["versions"], { process, tenant })}>Compare and migrate</a>
              )}
            </li>
          );
        })}
      </ul>
      {deployment.warnings?.map((warning) => (
        <p key={warning} class="told warned">
          <Icon name="incident" /> <span>{warning}</span>
        </p>
      ))}
      <footer class="row">
        <span class="end" />
        <button type="button" class="main" onClick={onClose}>
          Close
        </button>
      </footer>
    </>
  );
}
