/** The form-js editor, which has a properties panel of its own. */
import { FormEditor } from "@bpmn-io/form-js-editor";
import editorStyles from "@bpmn-io/form-js-editor/dist/assets/form-js-editor.css?inline";
import viewerStyles from "@bpmn-io/form-js-viewer/dist/assets/form-js.css?inline";
import type { Modeler, Options } from "./modeler.ts";

export const styles = viewerStyles + editorStyles;

/** A string, or a number. */
const TOKEN = /"(?:[^"\\]|\\.)*"|-?\d[\d.]*/g;

/** Digits that a JavaScript number always keeps. */
const EXACT_DIGITS = 15;

const roundedNumbers = (json: string): string[] =>
  (json.match(TOKEN) ?? [])
    .filter((it) => it[0] !== '"' && it.length > EXACT_DIGITS && String(Number(it)) !== it)
    .map((it) => `the last digits of the number ${it}`);

interface Field {
  id: string;
  layout?: { row?: string };
  components?: Field[];
}

/**
 * form-js gives a field without `layout.row` a random row after each edit. That mounts the field again, and it then takes
 * the focus from the properties panel.
 */
function keepRows(layouter: { calculateLayout(parent: Field): void }): void {
  const calculate = layouter.calculateLayout.bind(layouter);
  const withRow = (it: Field): Field => ({
    ...it,
    layout: { ...it.layout, row: it.layout?.row || `Row_${it.id}` },
  });
  layouter.calculateLayout = (parent) =>
    calculate(
      parent.components ? { ...parent, components: parent.components.map(withRow) } : parent,
    );
}

export async function open({ canvas, text, onChange }: Options): Promise<Modeler> {
  const schema = JSON.parse(text);
  const editor = new FormEditor({ container: canvas, debounce: false });
  keepRows(editor.get("formLayouter"));
  try {
    await editor.importSchema(schema);
  } catch (error) {
    editor.destroy();
    throw error;
  }
  editor.on("commandStack.changed", onChange);
  return {
    losses: roundedNumbers(text),
    serialize: async () => JSON.stringify(editor.saveSchema(), null, 2),
    // The findings of a form are about the whole file.
    mark: () => undefined,
    reveal: () => undefined,
    commands: () => editor.get("commandStack"),
    destroy: () => editor.destroy(),
  };
}
