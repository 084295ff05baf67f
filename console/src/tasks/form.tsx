/** A form of bpmn.io, drawn by its viewer, which is loaded with the first form. */
import type { Form } from "@bpmn-io/form-js-viewer";
import { createPortal, Fragment, type RefObject } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { Wording } from "../conflicts/notice.tsx";
import { bytes } from "../format.ts";
import { Loading } from "../parts/small.tsx";
import { useZone } from "../parts/zone.tsx";
import { LOCAL } from "../zone.ts";
import type { Filled } from "./changes.ts";
import type { Displayed } from "./displayed.ts";
import type { Portal } from "./document-fields.tsx";
import type { FormEdits } from "./form-draft.ts";
import { BlockedContent, ErrorSummary, RoundedNumbers, UnshownValues } from "./form-notices.tsx";
import { bindingsOf } from "./form-schema.ts";
import type { InvalidField } from "./invalid-fields.ts";
import "./form.css";

export interface FormHandle {
  /**
   * Uploads the chosen files, and returns what was filled in. Returns nothing when a field is invalid, which
   * the form shows. Fails if an upload fails, or if the form is closed during one.
   */
  submit: () => Promise<Filled | undefined>;
  displayed: Displayed;
}

interface Props {
  schema: string;
  /** The stored variables, as one JSON object. */
  variables: string;
  handle: RefObject<FormHandle | undefined>;
  isReadOnly?: boolean;
  /** Focuses the first field once the form is shown. */
  takesFocus?: boolean;
  /** The tenant of the files that it uploads. */
  tenant: string | undefined;
  /** The edits of a draft, which the form opens with. */
  restored?: FormEdits | undefined;
  /** Called after each edit; without edits if the form is as it was stored. */
  onEdit?: (edits: FormEdits | undefined) => void;
  /** Called once the form is shown. */
  onReady?: (wording: Wording) => void;
  /** Called when the user presses a submit button of the form itself. */
  onSubmit: () => void;
}

const TIME_FIELD = /"subtype"\s*:\s*"(date)?time"/;
const FIELD = ":is(input, textarea, select):enabled:not([type=hidden], [readonly])";
const POPUP = ".flatpickr-calendar.open, .fjs-dropdownlist";

export function FormView({
  schema,
  variables,
  handle,
  isReadOnly = false,
  takesFocus = false,
  tenant,
  restored,
  onEdit,
  onReady,
  onSubmit,
}: Props) {
  const place = useRef<HTMLDivElement>(null);
  const [state, setState] = useState<"loading" | "ready" | Error>("loading");
  // What is typed must survive an update of the page: the form is made once for a schema.
  const stored = useRef(variables);
  // A migration can change the schema, which creates the form again.
  const edits = useRef(restored);
  const viewed = useRef<Form>(undefined);
  const [unshown, setUnshown] = useState<readonly [string, string][]>([]);
  const [invalid, setInvalid] = useState<readonly InvalidField[]>([]);
  const latest = useRef({ isReadOnly, onEdit });
  latest.current = { isReadOnly, onEdit };
  const [portals, setPortals] = useState<readonly Portal[]>([]);
  const [uploading, setUploading] = useState<File>();
  const zone = useZone();
  useEffect(() => {
    let form: Form | undefined;
    const mounted = new AbortController();
    const show = async () => {
      const viewer = await import("./form-viewer.ts");
      if (mounted.signal.aborted || !place.current) return;
      // What is typed counts at once: who presses the button a moment later must not lose the last word.
      const options = {
        container: place.current,
        debounce: false,
        additionalModules: [viewer.EXPRESSION_MODULE],
      };
      form = new viewer.Form(options);
      viewer.registerDocumentFields(form, (portal) => {
        setPortals((all) => [...all, portal]);
        return () => setPortals((all) => all.filter((it) => it !== portal));
      });
      viewer.registerDatetimeField(form, options.container, mounted.signal);
      const locked = viewer.enforceReadOnly(form, options.container, mounted.signal);
      viewer.addDropdownRoles(options.container, mounted.signal);
      const uploads = new viewer.Uploads(setUploading, mounted.signal, tenant);
      const baseline = new viewer.Baseline(form, options.container, mounted.signal);
      viewer.trackEdits({
        form,
        baseline,
        locked,
        container: options.container,
        signal: mounted.signal,
        restored: edits.current,
        onEdit: (now) => {
          if (latest.current.isReadOnly) return;
          edits.current = now;
          latest.current.onEdit?.(now);
        },
      });
      const { container } = options;
      const typing = new viewer.Typing(container, mounted.signal);
      const parts = { form, baseline, container, uploads, typing, locked };
      const displayed = new viewer.Displayed(parts, schema, stored.current);
      const wording = new viewer.FormWording(form, bindingsOf(JSON.parse(schema)));
      form.on("changed", () => {
        // Fields clear their values in effects, and the date picker in a later one.
        viewer
          .afterPaint()
          .then(viewer.afterPaint)
          .then(() => {
            const values = mounted.signal.aborted ? [] : displayed.unshown();
            const now = values.map(([at, json]): [string, string] => [wording.labelAt(at), json]);
            setUnshown((before) => (String(before) === String(now) ? before : now));
          });
      });
      await form.importSchema(JSON.parse(schema), JSON.parse(stored.current));
      if (latest.current.isReadOnly) form.setProperty("readOnly", true);
      const submit = async () => {
        setInvalid([]);
        const filled = await viewer
          .readForm(parts, displayed.stored)
          .finally(() => setUploading(undefined));
        if (filled) return filled;
        const fields = await viewer.revealInvalid(parts.form, container, wording);
        if (!fields[0]) throw new Error("The form has an invalid value.");
        setInvalid(fields);
        await fields[0].focus();
        return undefined;
      };
      handle.current = { submit, displayed };
      viewed.current = form;
      setState("ready");
      onReady?.(wording);
    };
    show().catch((error: Error) => setState(error));
    return () => {
      mounted.abort();
      stored.current = handle.current?.displayed.stored ?? stored.current;
      handle.current = undefined;
      form?.destroy();
    };
  }, [schema, tenant, handle]);
  // The inputs stay, with their text and the focus.
  useEffect(() => {
    const form = viewed.current;
    if (form && Boolean(form._getState().properties.readOnly) !== isReadOnly)
      form.setProperty("readOnly", isReadOnly);
  }, [isReadOnly, state]);
  const wantsFocus = useRef(takesFocus);
  wantsFocus.current = takesFocus;
  useEffect(() => {
    if (state !== "ready" || !wantsFocus.current) return;
    const fields = [...(place.current?.querySelectorAll<HTMLElement>(FIELD) ?? [])];
    fields.find((it) => it.offsetParent !== null)?.focus();
  }, [state]);
  return (
    <>
      {state === "loading" && <Loading />}
      {state instanceof Error && <p class="failed">The form cannot be shown: {state.message}</p>}
      {zone !== LOCAL && TIME_FIELD.test(schema) && <p class="quiet">Times are in {zone}.</p>}
      {!isReadOnly && <ErrorSummary fields={invalid} />}
      <RoundedNumbers stored={handle.current?.displayed.stored ?? stored.current} />
      <UnshownValues values={unshown} isReadOnly={isReadOnly} />
      <BlockedContent />
      {/* An edit during an upload would not be submitted. */}
      <div
        class="form"
        ref={place}
        inert={uploading !== undefined}
        onSubmitCapture={(event) => {
          event.preventDefault();
          event.stopPropagation();
          if (!isReadOnly && event.submitter?.matches(".fjs-button")) onSubmit();
        }}
        onKeyDownCapture={(event) => {
          // Enter confirms a date or an option. It must not also submit the form.
          if (event.key === "Enter" && event.target instanceof HTMLInputElement)
            event.preventDefault();
          // Escape closes a popup, and not also the task or the dialog.
          if (event.key === "Escape" && place.current?.querySelector(POPUP)) event.preventDefault();
        }}
      />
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
