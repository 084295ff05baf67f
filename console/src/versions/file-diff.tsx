/** The textual diff of two BPMN or DMN files. */
import { useState } from "preact/hooks";
import { TextDiff } from "./text-diff.tsx";

const LAYOUT = /\s*<([\w.-]+:)?(BPMNDiagram|DMNDI)\b[\s\S]*?<\/\1\2>/g;

export function FileDiff({ before, after }: { before: string; after: string }) {
  const [hasLayout, setHasLayout] = useState(false);
  // A generated file may be one long line.
  const text = (xml: string) =>
    (hasLayout ? xml : xml.replace(LAYOUT, "")).replaceAll("><", ">\n<");
  return (
    <section class="sheet" aria-label="XML">
      <header class="row">
        <h2>XML</h2>
        <label class="end">
          <input type="checkbox" checked={hasLayout} onChange={() => setHasLayout(!hasLayout)} />{" "}
          Include the layout
        </label>
      </header>
      <TextDiff before={text(before)} after={text(after)} />
    </section>
  );
}
