/** The findings of the open draft: those of the server's linter, and the missing inputs of connectors. */
import { useQuery } from "@tanstack/preact-query";
import { useEffect, useState } from "preact/hooks";
import { post } from "../api/client.ts";
import type { LintFinding, LintReport } from "../api/schema.ts";
import { count, many } from "../format.ts";
import { Icon } from "../parts/icon.tsx";
import { Button, Failed } from "../parts/small.tsx";
import { type Draft, declaringUtf8, resourceName } from "./draft.ts";
import type { Finding } from "./modeler.ts";

/** The pause in editing before a validation. */
const LINT_DELAY_MS = 400;

export function useFindings(draft: Draft) {
  const [content, setContent] = useState(draft.text);
  useEffect(() => {
    const timer = setTimeout(() => setContent(draft.text), LINT_DELAY_MS);
    return () => clearTimeout(timer);
  }, [draft.text]);
  const query = useQuery({
    queryKey: ["lint", draft.id, content],
    queryFn: async ({ signal }) => {
      const file = { name: resourceName(draft), content: declaringUtf8(content) };
      const report = await post<LintReport>("/console/api/lint", file, signal);
      const findings = [...report.findings, ...(await connectorFindings(draft, content))];
      return { findings: withAncestors(findings, content), omitted: report.omitted };
    },
    placeholderData: (before) => before,
    staleTime: "static",
    gcTime: 0,
  });
  const isStale = content !== draft.text || query.isPlaceholderData || query.isPending;
  return { report: query.data, error: query.error, isStale, retry: () => query.refetch() };
}

async function connectorFindings({ kind }: Draft, content: string): Promise<LintFinding[]> {
  if (kind !== "bpmn" || !content.includes("io.camunda")) return [];
  return (await import("./required-inputs.ts")).missingInputs(content);
}

/** A finding may name a part that is not drawn, such as an event definition or a rule. */
function withAncestors(findings: readonly LintFinding[], content: string): Finding[] {
  const xml = findings.some((it) => it.elementId)
    ? new DOMParser().parseFromString(content, "text/xml")
    : undefined;
  const byId = new Map([...(xml?.querySelectorAll("[id]") ?? [])].map((it) => [it.id, it]));
  return findings.map((finding) => {
    const ids: string[] = [];
    for (let it = byId.get(finding.elementId ?? ""); it; it = it.parentElement ?? undefined) {
      if (it.id) ids.push(it.id);
    }
    return { ...finding, ids };
  });
}

interface Props {
  lint: ReturnType<typeof useFindings>;
  /** The visual editor has failed on this text. */
  cannotOpen: boolean;
  onReveal: (finding: Finding) => void;
}

export function Findings({ lint: { report, error, isStale, retry }, cannotOpen, onReveal }: Props) {
  const findings = report?.findings ?? [];
  const errors = findings.filter((it) => it.severity === "error").length;
  const accepted = cannotOpen
    ? "The server would accept this file, but the editor cannot show it"
    : "No problems";
  const summary =
    findings.length === 0
      ? accepted
      : `${many(errors, "error")}, ${many(findings.length - errors, "warning")}`;
  return (
    <section class="findings" aria-label="Problems">
      <p role="status" class="quiet">
        {error ? "Not validated" : isStale ? "Validating…" : summary}
        {report?.omitted ? `, and ${count(report.omitted)} more that are not listed` : ""}
      </p>
      <Failed error={error}>
        <Button onClick={retry}>Validate again</Button>
      </Failed>
      <ul class="plain">
        {findings.map((it, at) => (
          <li key={at} class={it.severity === "error" ? "bad" : "warned"}>
            <Button class="bare" onClick={() => onReveal(it)}>
              <Icon name="incident" /> {it.severity === "error" ? "Error" : "Warning"} in{" "}
              {it.elementName ?? it.elementId ?? "the file"}
              {it.line !== null && `, line ${it.line}`}
            </Button>{" "}
            {it.message}
          </li>
        ))}
      </ul>
    </section>
  );
}
