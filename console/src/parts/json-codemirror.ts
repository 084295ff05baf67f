/** CodeMirror, configured for JSON. A module of its own, so that it is a chunk of its own. */
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { json, jsonLanguage } from "@codemirror/lang-json";
import {
  bracketMatching,
  foldGutter,
  foldKeymap,
  indentOnInput,
  syntaxHighlighting,
} from "@codemirror/language";
import { type Diagnostic, linter } from "@codemirror/lint";
import { search, searchKeymap } from "@codemirror/search";
import { Compartment, EditorState, Transaction } from "@codemirror/state";
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import { classHighlighter } from "@lezer/highlight";

export interface SyntaxProblem {
  offset: number;
  line: number;
  column: number;
}

export interface Editor {
  setValue(text: string): void;
  configure(label: string, readOnly: boolean): void;
  focus(offset?: number): void;
  destroy(): void;
}

interface Options {
  value: string;
  label: string;
  readOnly: boolean;
  onInput: (text: string) => void;
  onProblem: (problem: SyntaxProblem | undefined) => void;
}

/** The pause in typing before the syntax is checked: half-typed values are not errors yet. */
const LINT_DELAY_MS = 300;

/** Tab is not bound, so it moves the focus. Mod-Enter is left to the enclosing form. */
const KEYMAP = [...searchKeymap, ...defaultKeymap, ...historyKeymap, ...foldKeymap].filter(
  ({ key }) => key !== "Mod-Enter",
);

export function createEditor(parent: HTMLElement, options: Options): Editor {
  let text = options.value;
  const settings = new Compartment();
  const view = new EditorView({
    parent,
    doc: text,
    extensions: [
      settings.of(settingsOf(options.label, options.readOnly)),
      json(),
      syntaxHighlighting(classHighlighter),
      lineNumbers(),
      foldGutter(),
      highlightSpecialChars(),
      bracketMatching(),
      indentOnInput(),
      history(),
      search({ top: true }),
      keymap.of(KEYMAP),
      EditorView.lineWrapping,
      linter(({ state }) => lint(state, options.onProblem), { delay: LINT_DELAY_MS }),
      EditorView.updateListener.of(({ docChanged, transactions, state }) => {
        if (!docChanged || transactions.every((it) => it.annotation(Transaction.remote))) return;
        text = state.doc.toString();
        options.onInput(text);
      }),
    ],
  });
  view.dom.addEventListener("keydown", (event) => {
    // Neither the console's hotkeys nor a drawer's Escape may act on a key that the editor used.
    const isCharacter = event.key.length === 1 && !event.ctrlKey && !event.metaKey;
    if (event.defaultPrevented || isCharacter) event.stopPropagation();
  });
  return {
    setValue(value) {
      if (value === text) return;
      text = value;
      view.dispatch({
        changes: { from: 0, to: view.state.doc.length, insert: value },
        annotations: [Transaction.remote.of(true), Transaction.addToHistory.of(false)],
      });
    },
    configure: (label, readOnly) =>
      view.dispatch({ effects: settings.reconfigure(settingsOf(label, readOnly)) }),
    focus(offset) {
      view.focus();
      if (offset === undefined) return;
      const anchor = Math.min(offset, view.state.doc.length);
      view.dispatch({ selection: { anchor }, scrollIntoView: true });
    },
    destroy: () => view.destroy(),
  };
}

const settingsOf = (label: string, readOnly: boolean) => [
  EditorView.contentAttributes.of({ "aria-label": label, tabindex: "0" }),
  EditorState.readOnly.of(readOnly),
];

function lint({ doc }: EditorState, report: Options["onProblem"]): Diagnostic[] {
  const error = syntaxError(doc.toString());
  if (!error) {
    report(undefined);
    return [];
  }
  const { offset, message } = error;
  const line = doc.lineAt(offset);
  report({ offset, line: line.number, column: offset - line.from + 1 });
  return [{ from: offset, to: Math.min(offset + 1, line.to), severity: "error", message }];
}

/**
 * The first syntax error; an empty text is left to the caller. CodeMirror's `jsonParseLinter`
 * marks offset 0 whenever the browser's message has no position, as for `{"a": x}` in Chromium.
 */
function syntaxError(text: string): { offset: number; message: string } | undefined {
  if (text.trim() === "") return undefined;
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    const { message } = error as Error;
    const position = /at position (\d+)(?: \(line \d+ column \d+\))?$/.exec(message)?.[1];
    const offset = position === undefined ? firstErrorNode(text) : Number(position);
    return { offset: Math.min(offset, text.length), message };
  }
}

function firstErrorNode(text: string): number {
  const cursor = jsonLanguage.parser.parse(text).cursor();
  while (cursor.next()) if (cursor.type.isError) return cursor.from;
  return text.length;
}
