/** A unified diff of two texts. */
import { structuredPatch } from "diff";
import { useMemo } from "preact/hooks";
import { useFirstRows } from "../parts/more.tsx";
import { Nothing } from "../parts/small.tsx";
import "./versions.css";

/** The algorithm is quadratic in the number of changes, and blocks the page. */
const TIME_MAX_MS = 2_000;
/** Lines at first, and with each "Show more". */
const LINES = 1_000;

const STYLES: Record<string, string> = { "+": "added", "-": "removed", "⋯": "quiet" };

export function TextDiff({ before, after }: { before: string; after: string }) {
  const lines = useMemo(() => {
    const options = { context: 3, timeout: TIME_MAX_MS, stripTrailingCr: true };
    const patch = structuredPatch("", "", `${before}\n`, `${after}\n`, "", "", options);
    return patch?.hunks.flatMap((it) => (it.oldStart > 1 ? ["⋯", ...it.lines] : it.lines));
  }, [before, after]);
  const [shown, more] = useFirstRows(lines ?? [], LINES, "lines");
  if (!lines) return <Nothing>The texts differ too much to be compared line by line.</Nothing>;
  if (lines.length === 0) return <Nothing>The texts are equal.</Nothing>;
  return (
    <div class="text-diff">
      <pre>
        {shown.map((line, at) => (
          <span key={at} class={STYLES[line.charAt(0)] ?? ""}>
            {line}
            {"\n"}
          </span>
        ))}
      </pre>
      {more}
    </div>
  );
}
