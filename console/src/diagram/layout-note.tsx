/** The line below a diagram that says where its layout comes from, and what it does not show. */
import { count, many } from "../format.ts";
import { Button } from "../parts/small.tsx";
import type { Drawn } from "./draw.ts";

const NAMED_MAX = 5;

export function LayoutNote({ drawn, onGenerate }: { drawn: Drawn; onGenerate: () => void }) {
  const { layout, missing } = drawn;
  if (layout.source === "file" && missing.length === 0) return null;
  const unnamed = missing.length - NAMED_MAX;
  const names =
    missing.slice(0, NAMED_MAX).join(", ") + (unnamed > 0 ? ` and ${count(unnamed)} more` : "");
  const decorations = layout.source === "generated" ? layout.decorations.join(", ") : "";
  return (
    <p class="layout-note quiet">
      {layout.source === "generated" && "This layout is generated. "}
      {decorations !== "" && `Not shown: ${decorations}. `}
      {missing.length > 0 && `The layout lacks ${many(missing.length, "element")}: ${names}. `}
      {layout.source === "file" &&
        (layout.hasGenerationFailed ? (
          "No other could be generated."
        ) : (
          <Button class="bare" onClick={onGenerate}>
            Generate a layout
          </Button>
        ))}
    </p>
  );
}
