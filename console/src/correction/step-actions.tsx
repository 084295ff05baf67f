/** The way from a replayed step with a wrong value to its correction. */
import { useAccess } from "../access/context.ts";
import { useDefinition } from "../api/ask.ts";
import { EditLink } from "../editor/link.tsx";
import type { Element } from "../model/model.ts";
import { CorrectionButton } from "./button.tsx";
import { type Subject, subjectQuery } from "./subject.ts";

interface Props {
  process: string;
  /** The key of the definition in which the step happened. */
  definition: string;
  element: Element;
}

export function StepActions({ process, definition, element }: Props) {
  const access = useAccess();
  const { data } = useDefinition(definition, process);
  if (!data) return null;
  const { id, name, kind, calls } = element;
  const tenant = access.tenantOf(data);
  const subject: Subject = { process, version: data.version, element: id, name, tenant };
  const query = { ...subjectQuery(subject), tenant };
  const called = calls?.startsWith("=") ? undefined : calls;
  return (
    <div class="row padded">
      <EditLink of={{ processId: process, element: id, ...query }}>Edit this element</EditLink>
      {called && kind === "businessRuleTask" && (
        <EditLink of={{ decisionId: called, ...query }}>Edit its decision</EditLink>
      )}
      {called && kind === "userTask" && (
        <EditLink of={{ formId: called, ...query }}>Edit its form</EditLink>
      )}
      <CorrectionButton subject={subject}>Correct instances…</CorrectionButton>
    </div>
  );
}
