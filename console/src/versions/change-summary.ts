/** The differences between two BPMN files as lines of text, for the deploy dialog. */
import { type Kind, processChanges } from "./process-changes.ts";

/** `version` names the deployed file, which is `before`. */
export async function summarize(before: string, after: string, version: string): Promise<string[]> {
  if (before === after) return [`The file is identical to ${version}`];
  // The deployment reports why a file cannot be parsed.
  const changes = await processChanges(before, after).catch(() => []);
  const list = (title: string, kind: Kind) => {
    const labels = changes.filter((it) => it.kind === kind).map((it) => `"${it.label}"`);
    return labels.length > 0 ? [`${title}: ${labels.join(", ")}`] : [];
  };
  const changed = changes
    .filter((it) => it.kind === "changed")
    .flatMap(({ label, properties }) =>
      properties.length > 0
        ? properties.map(
            (it) => `"${label}", ${it.name}: ${it.before ?? "none"} → ${it.after ?? "none"}`,
          )
        : [`"${label}" changed: compare the XML`],
    );
  const lines = [
    ...list("Added", "added"),
    ...list("Removed", "removed"),
    ...changed,
    ...list("Moved", "moved"),
  ];
  return lines.length > 0 ? lines : [`The file differs from ${version}: compare the XML`];
}
