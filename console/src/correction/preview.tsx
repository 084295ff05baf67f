/** The instances of a correction, and what it repeats and cancels in them. */
import type { ProcessInstance } from "../api/types.ts";
import { count, many } from "../format.ts";
import type { Element } from "../model/model.ts";
import { useFirstRows } from "../parts/more.tsx";
import { InstanceLink } from "../parts/small.tsx";
import { toggled } from "../parts/table.tsx";
import type { Correction } from "./candidates.ts";

const ROWS = 50;

/** What the world outside notices when the element runs again. */
function effectOf({ kind, jobType, message, signal, timer, calls, link }: Element): string {
  if (kind === "userTask") return "somebody does the task again";
  if (jobType) return `the worker of ${jobType} gets a new job`;
  if (kind === "callActivity") return `a new instance of ${calls} starts`;
  if (kind === "businessRuleTask") return "the decision is evaluated again";
  if (kind === "scriptTask") return "its expression is evaluated again";
  if (timer) return "the timer starts again";
  if (signal && /Throw|end/.test(kind)) return "the signal is broadcast again";
  if (message || signal) return `it waits for another "${message ?? signal}"`;
  if (kind === "intermediateThrowEvent" && !link) return "its event is thrown again";
  return /subProcess/i.test(kind) ? "all that it contains runs again" : "";
}

interface EffectsProps {
  title: string;
  corrections: readonly Correction[];
  ids: (correction: Correction) => readonly string[];
  effect: (element: Element) => string;
}

function Effects({ title, corrections, ids, effect }: EffectsProps) {
  const elements = corrections.flatMap((it) =>
    [...new Set(ids(it))].flatMap((id) => it.model.elements.get(id) ?? []),
  );
  const rows = [...Map.groupBy(elements, (it) => it.id).values()].flatMap((them) =>
    them[0] && effect(them[0]) ? [{ element: them[0], instances: them.length }] : [],
  );
  if (rows.length === 0) return null;
  return (
    <section aria-label={title}>
      <h3>{title}</h3>
      <ul class="changes">
        {rows.map(({ element, instances }) => (
          <li key={element.id}>
            <b>{element.name}</b> in {many(instances, "instance")}: {effect(element)}
          </li>
        ))}
      </ul>
    </section>
  );
}

export function Preview({ corrections }: { corrections: readonly Correction[] }) {
  return (
    <>
      <Effects
        title="Repeated, if the token takes the same path"
        corrections={corrections}
        ids={(it) => it.rerun.repeated}
        effect={effectOf}
      />
      <Effects
        title="Canceled now"
        corrections={corrections}
        ids={(it) => it.rerun.canceled.map(({ elementId }) => elementId)}
        effect={({ kind, jobType }) =>
          kind === "userTask"
            ? "the open task ends, with its assignee and drafts"
            : jobType
              ? "a worker that has the job cannot complete it"
              : "it is terminated, with all that it has started"
        }
      />
      <p class="quiet">
        Nothing is undone or compensated. Elements read the variables as they are now, not as they
        were.
      </p>
    </>
  );
}

interface ListProps {
  corrections: readonly Correction[];
  excluded: ReadonlySet<string>;
  onChange: (excluded: ReadonlySet<string>) => void;
}

export function InstanceList({ corrections, excluded, onChange }: ListProps) {
  const [shown, more] = useFirstRows(corrections, ROWS);
  return (
    <div>
      <ul class="plain results" aria-label="Instances to correct">
        {shown.map(({ instance, model, rerun }) => (
          <li key={instance.processInstanceKey} class="row">
            <input
              type="checkbox"
              aria-label={`Correct ${instance.businessId ?? instance.processInstanceKey}`}
              checked={!excluded.has(instance.processInstanceKey)}
              onChange={() => onChange(toggled(excluded, instance.processInstanceKey))}
            />
            <InstanceLink of={instance} />
            <span class="quiet">
              version {instance.processDefinitionVersion}, at{" "}
              {rerun.canceled.map((it) => model.elements.get(it.elementId)?.name).join(", ") ||
                "a join"}
              {instance.state === "SUSPENDED" && "; it stays suspended"}
            </span>
          </li>
        ))}
      </ul>
      {more}
    </div>
  );
}

/** Instances, grouped by what holds for each of them. */
export function Reasons({ of }: { of: ReadonlyMap<string, readonly ProcessInstance[]> }) {
  return (
    <>
      {[...of].map(([reason, instances]) => (
        <details key={reason} class="warned">
          <summary>
            {many(instances.length, "instance")}: {reason}
          </summary>
          <p class="row padded">
            {instances.slice(0, ROWS).map((it) => (
              <InstanceLink key={it.processInstanceKey} of={it} />
            ))}
            {instances.length > ROWS && `and ${count(instances.length - ROWS)} more`}
          </p>
        </details>
      ))}
    </>
  );
}
