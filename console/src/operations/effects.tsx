/** Which changes of the target version reach migrated instances, and which do not. */
import { useAccess } from "../access/context.ts";
import type { ElementCount, ProcessInstance } from "../api/types.ts";
import { CorrectionButton } from "../correction/button.tsx";
import { many } from "../format.ts";
import { differences, type Row } from "./mapping.ts";

export interface Effect {
  id: string;
  name: string;
  /** How often it was completed. */
  passed: number;
  active: number;
  /** What its active instances keep. */
  kept: string[];
}

/** The mapped elements that behave differently in the target. */
export function effectsOf(rows: readonly Row[], counts: readonly ElementCount[]): Effect[] {
  const passes = new Map(counts.map((it) => [it.elementId, it.completed]));
  return rows.flatMap(({ source, target, active, isInUse }) => {
    const changes = target ? differences(source, target) : [];
    if (!target || (source.behavior === target.behavior && changes.length === 0)) return [];
    const { id, name } = source;
    return [{ id, name, passed: passes.get(id) ?? 0, active, kept: isInUse ? changes : [] }];
  });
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
                Run again from "{name}"…
              </CorrectionButton>
            </div>
          )}
        </div>
      ))}
    </section>
  );
}
