/** A form of bpmn.io, drawn by its viewer, which is loaded with the first form. */
import type { Form } from "@bpmn-io/form-js-viewer";
import type { RefObject } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { children, inexactNumbers } from "../json.ts";
import { Loading } from "../parts/small.tsx";
import { useZone } from "../parts/zone.tsx";
import { LOCAL } from "../zone.ts";
import { submission } from "./submission.ts";
import "./form.css";

export interface FormSchema {
  formKey: string;
  formId?: string;
  /** JSON text. */
  schema: string;
}

export interface FormHandle {
  /** What was filled in, as JSON; nothing when a field has a fault, which the form shows. */
  submit: () => string | undefined;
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
  const [hasFilePicker, setHasFilePicker] = useState(false);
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
    let isGone = false;
    const show = async () => {
      const { Form } = await import("./form-viewer.ts");
      if (isGone || !place.current) return;
      // What is typed counts at once: who presses the button a moment later must not lose the last word.
      const options = { container: place.current, debounce: false };
      form = new Form(options);
      const root: Field = JSON.parse(schema);
      setHasFilePicker(lockFilePickers(root));
      await form.importSchema(root, JSON.parse(stored));
      if (isReadOnly) form.setProperty("readOnly", true);
      handle.current = { submit: () => form && submitted(form, stored, options.container) };
      setState("ready");
    };
    show().catch((error: Error) => setState(error));
    return () => {
      isGone = true;
      handle.current = undefined;
      form?.destroy();
    };
  }, [schema, stored, isReadOnly, handle]);
  return (
    <>
      {state === "loading" && <Loading />}
      {state instanceof Error && <p class="failed">The form cannot be shown: {state.message}</p>}
      {hasFilePicker && (
        <p class="told warned">
          File upload is not supported, because Skep does not store documents. A form that requires
          a file cannot be submitted here.
        </p>
      )}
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
      <div class="form" ref={place} />
    </>
  );
}

interface Field {
  type?: string;
  components?: Field[];
  validate?: { required?: boolean };
  readonly?: boolean;
  disabled?: boolean;
}

/** Prevents choosing a file, which could not be stored. Returns whether there is a file picker. */
function lockFilePickers(field: Field): boolean {
  if (field.type !== "filepicker")
    return (field.components ?? []).map(lockFilePickers).includes(true);
  // A disabled field is neither validated nor submitted; a required file must still block the form.
  field[field.validate?.required ? "readonly" : "disabled"] = true;
  return true;
}

interface FieldInstances {
  getAllKeyed(): { valuePath: (string | number)[] }[];
}

function submitted(form: Form, stored: string, container: HTMLElement): string | undefined {
  const { data, errors } = form.submit();
  if (Object.keys(errors).length > 0) return undefined;
  const instances = form.get("formFieldInstanceRegistry") as FieldInstances;
  const inputs = container.querySelectorAll<HTMLInputElement>(".fjs-form-field-number input");
  return submission({
    stored,
    initial: form._getState().initialData,
    submitted: data,
    fields: instances.getAllKeyed().map((it) => it.valuePath),
    typed: [...inputs].map((it) => it.value.trim().replace(/^(-?)\./, "$10.")),
  });
}
