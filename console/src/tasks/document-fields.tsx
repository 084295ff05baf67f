/**
 * Adapts the viewer's file picker and document preview. The built-in picker erases a stored value. The built-in preview
 * requests the `endpoint` that a variable names, and hides the cause of a failure.
 *
 * The viewer has its own copy of Preact, so the console's components cannot be children of its fields. They are
 * rendered into the fields through portals.
 */
import {
  DocumentPreview,
  FilePicker,
  type Form,
  type FormFields,
  useExpressionEvaluation,
} from "@bpmn-io/form-js-viewer";
import type { ComponentChildren } from "preact";
import { DocumentLinks } from "../documents/link.tsx";
import { DocumentPreviews } from "../documents/preview.tsx";
import { documentsIn } from "../documents/reference.ts";

export interface Portal {
  id: string;
  element: HTMLElement;
  content: ComponentChildren;
}

/** Until the form is submitted, a picker's value is a key of the viewer's file registry. */
export const isFileKey = (value: unknown): value is string =>
  typeof value === "string" && value.startsWith("files::");

/** `open` shows a portal, and returns the function that closes it. */
export function registerDocumentFields(form: Form, open: (portal: Portal) => () => void): void {
  const extend = (field: object, id: string, content: ComponentChildren) =>
    Object.assign(field, {
      ref: (element: HTMLElement | null) => element && open({ id, element, content }),
    });

  /** The value that each selection replaced, which returns if the selection is cleared. */
  const replaced = new Map<unknown, Parameters<typeof FilePicker>[0]["value"]>();

  function Picker(props: Parameters<typeof FilePicker>[0]) {
    const { documents } = documentsIn(props.value);
    const field = FilePicker({
      ...props,
      value: isFileKey(props.value) ? props.value : "",
      onChange: ({ value }) => {
        if (value && !replaced.has(value)) replaced.set(value, props.value);
        props.onChange({ value: value ?? replaced.get(props.value) ?? value });
      },
    });
    const stored = documents.length > 0 && (
      <div>
        <span class="quiet">
          {props.readonly || props.disabled ? "Attached:" : "Kept unless you choose other files:"}
        </span>
        <DocumentLinks documents={documents} />
      </div>
    );
    return extend(field, props.domId, stored);
  }

  function Preview({ field, domId }: Parameters<typeof DocumentPreview>[0]) {
    const value: unknown = useExpressionEvaluation(field.dataSource ?? "");
    // With an empty list, the built-in preview draws only its label.
    const dataSource = field.dataSource ? "=[]" : "";
    return extend(
      DocumentPreview({ domId, field: { ...field, dataSource } }),
      domId,
      isFileKey(value) ? (
        <p class="quiet">The chosen files are uploaded when you submit the form.</p>
      ) : (
        <DocumentPreviews value={value || null} maxHeight={field.maxHeight} />
      ),
    );
  }

  const fields = form.get("formFields") as FormFields;
  fields.register("filepicker", Object.assign(Picker, { config: FilePicker.config }));
  fields.register("documentPreview", Object.assign(Preview, { config: DocumentPreview.config }));
}
