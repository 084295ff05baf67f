/** Which changes of the target version reach migrated instances, and which do not. */
import { useAccess } from "../access/context.ts";
import type { ElementCount, ProcessInstance } from "../api/types.ts";
import { CorrectionButton } from "../correction/button.tsx";
import { many } from "../format.ts";
import { differences, type Row } from "./mapping.ts";
import type { Node } from "./migration-nodes.ts";

export interface Effect {
  id: string;
  name: string;
  /** How often it was completed. */
  passed: number;
  active: number;
  /** What its active instances keep. */
  kept: string[];
  /** What its active instances take from the target. */
  taken: string[];
}

/** The mapped elements that behave differently in the target. */
export function effectsOf(rows: readonly Row[], counts: readonly ElementCount[]): Effect[] {
  const passes = new Map(counts.map((it) => [it.elementId, it.completed]));
  return rows.flatMap(({ source, target, active, isInUse }) => {
    const changes = target ? differences(source, target) : [];
    if (!target) return [];
    const isChanged = source.behavior !== target.behavior || changes.length > 0;
    const kept = isInUse ? [...changes, ...boundFile(source, target)] : [];
    if (!isChanged && kept.length === 0) return [];
    const { id, name } = source;
    const passed = isChanged ? (passes.get(id) ?? 0) : 0;
    return [{ id, name, passed, active, kept, taken: active > 0 ? takenBy(source, target) : [] }];
  });
}

/** The target's deployment may have another version of it, although the element is the same. */
function boundFile(source: Node, target: Node): string[] {
  if (target.settings.binding !== "deployment" || source.calls !== target.calls) return [];
  const file = target.kind === "userTask" ? "form" : "process";
  return [`active ones keep their version of the ${file} ${target.calls}, also if it has changed`];
}

function takenBy(source: Node, target: Node): string[] {
  const hasOtherOutputs = JSON.stringify(source.outputs) !== JSON.stringify(target.outputs);
  return [
    ...(source.type === target.type
      ? []
      : ["its job becomes a native user task, with the assignee, priority and form of the target"]),
    ...(hasOtherOutputs ? ["it completes with the new output mappings"] : []),
  ];
}

interface Props {
  effects: readonly Effect[];
  /** As they were before the migration, all of one definition. */
  instances: readonly ProcessInstance[];
}

export function Effects({ effects, instances }: Props) {
  const access = useAccess();
  const [first] = instances;
  if (!first || effects.length === 0) return null;
  const missed = effects.filter((it) => it.passed > 0 || it.kept.length > 0);
  const origin = {
    process: first.processDefinitionId,
    version: first.processDefinitionVersion,
    tenant: access.tenantOf(first),
  };
  return (
    <section class="stack" aria-label="Effect of the changes">
      <p>
        <b>Applies</b> when a token next enters it: {effects.map((it) => it.name).join(", ")}.
      </p>
      {effects
        .filter((it) => it.taken.length > 0)
        .map(({ id, name, taken }) => (
          <p key={id}>
            <b>Applies</b> also where "{name}" is active: {taken.join("; ")}.
          </p>
        ))}
      {missed.map(({ id, name, passed, active, kept }) => (
        <div key={id} class="told warned stack">
          <b>Does not apply to what "{name}" has done so far</b>
          <ul class="changes">
            {passed > 0 && <li>It was completed {many(passed, "time")}; those results stay.</li>}
            {kept.map((it) => (
              <li key={it}>{it}</li>
            ))}
          </ul>
          {passed + active > 0 && (
            <div>
              <CorrectionButton
                subject={{ ...origin, element: id, name }}
                keys={instances.map((it) => it.processInstanceKey)}
              >
                Correct "{name}"…
              </CorrectionButton>
            </div>
          )}
        </div>
      ))}
    </section>
  );
}
