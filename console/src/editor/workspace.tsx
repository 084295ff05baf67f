/** An open draft: its toolbar, its visual or text editor, its findings and its deployment. */
import { useEffect, useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { TenantLabel } from "../access/tenants.tsx";
import { address, go, usePlace } from "../address.ts";
import type { Deployment } from "../api/schema.ts";
import { CorrectionButton } from "../correction/button.tsx";
import { Button } from "../parts/small.tsx";
import { DeployDialog } from "../processes/deploy-dialog.tsx";
import { DiscardButton } from "./discard.tsx";
import { type Base, type Draft, fileOf, KINDS } from "./draft.ts";
import { Findings, useFindings } from "./findings.tsx";
import { FormChanges } from "./form-changes.tsx";
import type { Finding, Modeler } from "./modeler.ts";
import {
  Losses,
  NewerVersion,
  NotShown,
  OtherDrafts,
  useNewerVersion,
  Warning,
} from "./notices.tsx";
import { RelatedLinks, Reverts } from "./related.tsx";
import { baseOf, type Source } from "./source.ts";
import { useDraft } from "./use-draft.ts";
import { Workbench } from "./workbench.tsx";

interface Props {
  initial: Draft;
  /** Sets the URL that a reload opens. */
  onMove: (source: Source) => void;
}

export function Workspace({ initial, onMove }: Props) {
  const { draft, storageFault, theirs, ...store } = useDraft(initial);
  const { kind, base, subject } = draft;
  const [modeler, setModeler] = useState<Modeler>();
  const [showsSource, setShowsSource] = useState(false);
  const [failure, setFailure] = useState<Error>();
  const [imports, setImports] = useState(0);
  const [isDeploying, setIsDeploying] = useState(false);
  const [skipped, setSkipped] = useState<string>();
  const [deployedTo, setDeployedTo] = useState<string>();
  const source = useRef<HTMLTextAreaElement>(null);
  const lint = useFindings(draft);
  const newer = useNewerVersion(draft);
  const tenant = useAccess().tenantOf(base ?? { tenantId: "" });
  const [element] = useState(usePlace().query.get("element") ?? (kind === "dmn" && base?.id));

  useEffect(() => modeler?.mark(lint.report?.findings ?? []), [modeler, lint.report]);
  useEffect(() => {
    if (element) modeler?.reveal([element]);
  }, [modeler, element]);

  const edit = (changes: Partial<Draft>, isKeystroke = false) => {
    store.edit(changes, isKeystroke);
    onMove({ parameter: "draft", value: draft.id });
  };
  const show = (isSource: boolean, error?: Error) => {
    setShowsSource(isSource);
    setFailure(error);
  };
  const reveal = (finding: Finding) => {
    if (source.current) selectLine(source.current, finding.line ?? 1);
    else modeler?.reveal(finding.ids);
  };
  const prepare = async () => {
    await newer.check();
    setIsDeploying(true);
  };
  const verify = async () => {
    const latest = await newer.check();
    if (latest && latest.version !== newer.newer?.version) {
      throw new Error(
        `Version ${latest.version} was deployed meanwhile. To revert it, deploy again.`,
      );
    }
  };
  const onDeployed = (deployment: Deployment, sent: Draft) => {
    setDeployedTo(deployment.tenantId);
    const next = baseAfter(deployment, draft);
    const expected = (newer.newer ?? base)?.version;
    const isSame = next && next.id === base?.id && next.tenantId === base.tenantId;
    setSkipped(isSame && expected && next.version > expected + 1 ? skippedText(next) : undefined);
    if (store.deployed(sent, next) && next) onMove({ parameter: KINDS[kind], value: next.key });
  };
  const removed = <Losses of={draft.removed}>The visual editor has removed:</Losses>;
  const overwritten = skipped && <Warning>{skipped}</Warning>;
  return (
    <div class="editor-page">
      <header class="row">
        <h1>
          <a href={address(["editor"])}>Editor</a>
        </h1>
        <input
          aria-label="File name"
          value={draft.name}
          onInput={(event) => edit({ name: event.currentTarget.value }, true)}
        />
        <span class="quiet">{statusOf(draft, storageFault)}</span>
        {base && <TenantLabel of={base} />}
        <span class="end row">
          <Button aria-pressed={showsSource} onClick={() => show(!showsSource)}>
            Source
          </Button>
          <Button disabled={!modeler} onClick={() => modeler?.commands().undo()}>
            Undo
          </Button>
          <Button disabled={!modeler} onClick={() => modeler?.commands().redo()}>
            Redo
          </Button>
          {draft.editedAt !== undefined && (
            <DiscardButton draft={draft} onDiscarded={() => go(address(["editor"]), "replace")} />
          )}
          <Button onClick={() => download(fileOf(draft))}>Download</Button>
          <Button class="main" onClick={prepare}>
            Deploy…
          </Button>
        </span>
      </header>
      {storageFault && (
        <Warning>
          The browser's storage is {storageFault}, so this edit will not survive a reload. Download
          or deploy it.
        </Warning>
      )}
      {theirs && (
        <Warning>
          Another tab has changed this draft. Your next edit here overwrites that.{" "}
          <Button
            onClick={() => {
              edit(theirs);
              setImports(imports + 1);
            }}
          >
            Load its changes
          </Button>
        </Warning>
      )}
      <RelatedLinks draft={draft} />
      {subject && (
        <p class="quiet">
          After the deployment, you can correct the instances that passed "{subject.name}".
        </p>
      )}
      <OtherDrafts draft={draft} />
      <NewerVersion draft={draft} found={newer} />
      {overwritten}
      {failure && <Warning>The visual editor cannot open this file. {failure.message}</Warning>}
      {draft.removed.length > 0 ? (
        removed
      ) : (
        <Losses of={modeler?.losses ?? []}>
          An edit in the visual editor removes the following. Edit the <b>Source</b> to keep it.
        </Losses>
      )}
      <NotShown of={modeler?.notShown ?? []} />
      {showsSource ? (
        <textarea
          ref={source}
          class="source"
          aria-label="Source of the file"
          spellcheck={false}
          wrap="off"
          value={draft.text}
          onInput={(event) => {
            edit({ text: event.currentTarget.value }, true);
            setFailure(undefined);
          }}
        />
      ) : (
        <Workbench
          key={imports}
          kind={kind}
          text={draft.text}
          isEdited={draft.editedAt !== undefined}
          onOpen={setModeler}
          onChange={(text, losses) =>
            edit({ text, removed: [...new Set([...draft.removed, ...losses])] })
          }
          onFailure={(error) => show(true, error)}
        />
      )}
      <Findings lint={lint} cannotOpen={failure !== undefined} onReveal={reveal} />
      {isDeploying && (
        <Deploy
          draft={draft}
          tenant={tenant || undefined}
          latest={newer.newer ?? base}
          next={
            // A fix in one tenant changes nothing in another.
            subject &&
            (subject.tenant ?? deployedTo) === deployedTo && (
              <CorrectionButton subject={subject} class="main">
                Correct the instances that passed "{subject.name}"…
              </CorrectionButton>
            )
          }
          verify={verify}
          onDeployed={onDeployed}
          onClose={() => setIsDeploying(false)}
        >
          <NewerVersion draft={draft} found={newer} />
          <Reverts draft={draft} />
          {overwritten}
          {removed}
          <Losses of={lint.report?.findings.map(findingText) ?? []}>
            The validation has found:
          </Losses>
        </Deploy>
      )}
    </div>
  );
}

type DeployProps = Omit<Parameters<typeof DeployDialog>[0], "files" | "onDeployed"> & {
  draft: Draft;
  /** The latest deployed version. */
  latest: Pick<Base, "key" | "version"> | undefined;
  onDeployed: (deployment: Deployment, sent: Draft) => void;
};

/** Deploys the draft as it is when the dialog opens. */
function Deploy({ draft, latest, onDeployed, children, ...rest }: DeployProps) {
  const [sent] = useState(draft);
  const [files] = useState(() => [fileOf(sent)]);
  const preview =
    sent.kind === "form" && latest ? <FormChanges base={latest} text={sent.text} /> : undefined;
  return (
    <DeployDialog
      files={files}
      preview={preview}
      onDeployed={(it) => onDeployed(it, sent)}
      {...rest}
    >
      {draft.text !== sent.text && (
        <Warning>
          The draft changed after this dialog opened. This deployment lacks that edit: close the
          dialog and deploy again.
        </Warning>
      )}
      {children}
    </DeployDialog>
  );
}

function statusOf({ base, editedAt }: Draft, storageFault: string | undefined): string {
  if (editedAt === undefined) return base ? `Version ${base.version}, as deployed` : "New";
  const from = base ? ` of version ${base.version}` : "";
  return `Draft${from}, ${storageFault ? "not saved" : "saved in this browser"}`;
}

const findingText = ({ elementName, elementId, message }: Finding): string =>
  `${elementName ?? elementId ?? "The file"}: ${message}`;

const skippedText = ({ id, version }: Base): string =>
  `Version ${version - 1} of ${id} was deployed meanwhile. Version ${version} lacks its changes.`;

/** The deployed definition that the draft continues from. A file may hold several. */
function baseAfter({ deployments }: Deployment, { kind, base }: Draft): Base | undefined {
  const all = deployments.flatMap(({ processDefinition: p, decisionDefinition: d, form: f }) => {
    if (kind === "bpmn" && p) {
      const version = p.processDefinitionVersion;
      return baseOf(p.processDefinitionKey, p.processDefinitionId, { ...p, version });
    }
    if (kind === "dmn" && d) return baseOf(d.decisionDefinitionKey, d.decisionDefinitionId, d);
    return kind === "form" && f ? baseOf(f.formKey, f.formId, f) : [];
  });
  return all.find((it) => it.id === base?.id) ?? all[0];
}

function selectLine(field: HTMLTextAreaElement, line: number): void {
  const lines = field.value.split("\n");
  const start = lines.slice(0, line - 1).reduce((sum, it) => sum + it.length + 1, 0);
  field.focus();
  field.setSelectionRange(start, start + (lines[line - 1]?.length ?? 0));
  field.scrollTop = (field.scrollHeight * (line - 1)) / lines.length - field.clientHeight / 2;
}

function download(file: File): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([file], { type: "application/octet-stream" }));
  link.download = file.name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href));
}
