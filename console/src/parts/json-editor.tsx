/** A JSON editor: text in, text out, so large numbers stay exact. CodeMirror is loaded on demand. */
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Editor, SyntaxProblem } from "./json-codemirror.ts";
import { Button, Failed, Loading } from "./small.tsx";
import "./json-editor.css";

interface Props {
  value: string;
  onInput: (text: string) => void;
  /** The accessible name. Do not wrap the editor in a `<label>`; `div.field` shows a caption. */
  label: string;
  readOnly?: boolean;
  /** Takes the focus once it has loaded. */
  autoFocus?: boolean;
}

export function JsonEditor(props: Props) {
  const { value, label, readOnly = false } = props;
  const parent = useRef<HTMLDivElement>(null);
  const latest = useRef(props);
  latest.current = props;
  const [editor, setEditor] = useState<Editor>();
  const [problem, setProblem] = useState<SyntaxProblem>();
  const [failure, setFailure] = useState<Error>();

  useEffect(() => {
    let created: Editor | undefined;
    import("./json-codemirror.ts")
      .then(({ createEditor }) => {
        if (!parent.current) return;
        const { value, label, readOnly = false, autoFocus } = latest.current;
        created = createEditor(parent.current, {
          value,
          label,
          readOnly,
          onInput: (text) => latest.current.onInput(text),
          onProblem: setProblem,
        });
        if (autoFocus) created.focus();
        setEditor(created);
      })
      .catch(setFailure);
    return () => created?.destroy();
  }, []);
  // A passive effect could run after the next keystroke and undo it.
  useLayoutEffect(() => editor?.setValue(value), [editor, value]);
  useLayoutEffect(() => editor?.configure(label, readOnly), [editor, label, readOnly]);

  return (
    <div class="json-editor">
      <div ref={parent} />
      {!editor && !failure && <Loading />}
      <Failed error={failure}>The editor did not load. Reload the page.</Failed>
      <div aria-live="polite">
        {problem && (
          <Button class="bare" onClick={() => editor?.focus(problem.offset)}>
            Syntax error at line {problem.line}, column {problem.column}
          </Button>
        )}
      </div>
    </div>
  );
}
