/** A form of bpmn.io, drawn by its viewer, which is loaded with the first form. */
import type { Form, FormFieldRegistry } from "@bpmn-io/form-js-viewer";
import { createPortal, Fragment, type RefObject } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { Uploads } from "../documents/upload.ts";
import { bytes } from "../format.ts";
import { children, inexactNumbers } from "../json.ts";
import { Loading } from "../parts/small.tsx";
import { useZone } from "../parts/zone.tsx";
import { LOCAL } from "../zone.ts";
import type { Portal } from "./document-fields.tsx";
import { NO_FILES, type Path, submission } from "./submission.ts";
import "./form.css";

export interface FormSchema {
  formKey: string;
  formId?: string;
  /** JSON text. */
  schema: string;
}

export interface FormHandle {
  /**
   * Uploads the chosen files, and returns what was filled in, as JSON. Returns nothing when a field has a fault, which
   * the form shows. Fails if an upload fails, or if the form is closed during one.
   */
  submit: () => Promise<string | undefined>;
}

interface Props {
  schema: string;
  /** The stored variables, as one JSON object. */
  variables: string;
  handle: RefObject<FormHandle | undefined>;
  isReadOnly?: boolean;
}

/** The form viewer has no setting for the time zone. */
const DATE_TIME_FIELD = /"type"\s*:\s*"datetime"/;

export function FormView({ schema, variables, handle, isReadOnly = false }: Props) {
  const place = useRef<HTMLDivElement>(null);
  const [state, setState] = useState<"loading" | "ready" | Error>("loading");
  // What is typed must survive an update of the page: the form is made once for a schema.
  const [stored] = useState(variables);
  const [portals, setPortals] = useState<readonly Portal[]>([]);
  const [uploading, setUploading] = useState<File>();
  const zone = useZone();
  const browserZone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const rounded = useMemo(
    () =>
      [...children(stored)].flatMap(([name, json]) => {
        const [number] = inexactNumbers(json);
        return number === undefined ? [] : [`${name} (${number})`];
      }),
    [stored],
  );
  useEffect(() => {
    let form: Form | undefined;
    const mounted = new AbortController();
    const uploads = new Uploads(setUploading, mounted.signal);
    const show = async () => {
      const { Form, registerDocumentFields } = await import("./form-viewer.ts");
      if (mounted.signal.aborted || !place.current) return;
      // What is typed counts at once: who presses the button a moment later must not lose the last word.
      const options = { container: place.current, debounce: false };
      form = new Form(options);
      registerDocumentFields(form, (portal) => {
        setPortals((all) => [...all, portal]);
        return () => setPortals((all) => all.filter((it) => it !== portal));
      });
      const removed: Path[] = [];
      form.on("repeatRenderManager.remove", (row: { dataPath: Path; index: number }) => {
        removed.push([...row.dataPath, row.index]);
      });
      await form.importSchema(JSON.parse(schema), JSON.parse(stored));
      if (isReadOnly) form.setProperty("readOnly", true);
      handle.current = {
        submit: async () =>
          form &&
          submitted(form, stored, removed, options.container, uploads).finally(() =>
            setUploading(undefined),
          ),
      };
      setState("ready");
    };
    show().catch((error: Error) => setState(error));
    return () => {
      mounted.abort();
      handle.current = undefined;
      form?.destroy();
    };
  }, [schema, stored, isReadOnly, handle]);
  return (
    <>
      {state === "loading" && <Loading />}
      {state instanceof Error && <p class="failed">The form cannot be shown: {state.message}</p>}
      {zone !== LOCAL && zone !== browserZone && DATE_TIME_FIELD.test(schema) && (
        <p class="told warned">
          Times in this form are in your browser's time zone, {browserZone}, and not in {zone}.
        </p>
      )}
      {rounded.length > 0 && (
        <p class="told warned">
          The form rounds long numbers for display. They keep every digit unless you edit them:{" "}
          {rounded.join(", ")}
        </p>
      )}
      {/* An edit during an upload would not be submitted. */}
      <div class="form" ref={place} inert={uploading !== undefined} />
      {uploading && (
        <p class="quiet" role="status">
          Uploading {uploading.name} ({bytes(uploading.size)})… Keep this form open.
        </p>
      )}
      {portals.map((it) => (
        <Fragment key={it.id}>{createPortal(it.content, it.element)}</Fragment>
      ))}
    </>
  );
}

type Tree = { [name: string]: unknown };

interface FieldInstances {
  getAllKeyed(): { id: string; valuePath: Path }[];
}

function markIfEmpty(data: Tree | undefined, [name = "", ...rest]: Path): void {
  if (rest.length > 0) markIfEmpty(data?.[name] as Tree | undefined, rest);
  else if (data?.[name] === null) data[name] = NO_FILES;
}

async function submitted(
  form: Form,
  stored: string,
  removed: readonly Path[],
  container: HTMLElement,
  uploads: Uploads,
): Promise<string | undefined> {
  const { data: entered, errors, files } = form.submit();
  if (Object.keys(errors).length > 0) return undefined;
  // The viewer still owns the values, and needs them unchanged for a retry.
  const data = JSON.parse(JSON.stringify(entered));
  const instances = (form.get("formFieldInstanceRegistry") as FieldInstances).getAllKeyed();
  const fields = form.get("formFieldRegistry") as FormFieldRegistry;
  for (const { id, valuePath } of instances) {
    if (fields.get(id).type === "filepicker") markIfEmpty(data, valuePath);
  }
  await uploads.resolve(data, files);
  const inputs = container.querySelectorAll<HTMLInputElement>(".fjs-form-field-number input");
  return submission({
    stored,
    initial: form._getState().initialData,
    submitted: data,
    removed,
    fields: instances.map((it) => it.valuePath),
    typed: [...inputs].map((it) => it.value.trim().replace(/^(-?)\./, "$10.")),
  });
}
