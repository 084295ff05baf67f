/** The instances of a correction with their old and new values, and what it repeats, cancels and keeps. */
import type { ProcessInstance } from "../api/types.ts";
import { count, many } from "../format.ts";
import { useFirstRows } from "../parts/more.tsx";
import { InstanceLink } from "../parts/small.tsx";
import type { Correction } from "./examine.ts";
import type { Effect, Plan, Policy } from "./plan.ts";
import type { Change } from "./runs.ts";
import type { Planned } from "./submit.ts";

const ROWS = 50;
/** Characters of a value that is shown unfolded. */
const SHORT_MAX = 60;

const POLICIES: [Policy, string][] = [
  ["exclude", "Repeat nothing, and leave out instances whose results may depend on an old value"],
  ["keep", "Repeat nothing, keep their results, and set the values"],
  ["repeat", "Repeat them: workers get new jobs, and tasks and messages are needed again"],
];

interface ChoiceProps {
  corrections: readonly Correction[];
  value: Policy;
  onChange: (policy: Policy) => void;
}

/** Absent if it makes no difference. */
export function PolicyChoice({ corrections, value, onChange }: ChoiceProps) {
  const matters = ({ plans: { exclude, repeat } }: Correction) =>
    typeof exclude === "string" ? exclude !== repeat : exclude.kept.length > 0;
  if (!corrections.some(matters)) return null;
  const planned = (policy: Policy) =>
    corrections.filter((it) => typeof it.plans[policy] !== "string").length;
  return (
    <fieldset>
      <legend>Jobs, tasks and messages since the fault</legend>
      {POLICIES.map(([policy, label]) => (
        <label key={policy}>
          <input
            type="radio"
            name="policy"
            checked={policy === value}
            onChange={() => onChange(policy)}
          />
          <span>
            {label} <span class="quiet">(corrects&nbsp;{count(planned(policy))})</span>
          </span>
        </label>
      ))}
    </fieldset>
  );
}

function Difference({ name, before = "not set", after = "not set" }: Change) {
  const values = (
    <span class="value">
      {before} → {after}
    </span>
  );
  if (before.length + after.length <= 2 * SHORT_MAX) {
    return (
      <div>
        {name}: {values}
      </div>
    );
  }
  return (
    <details>
      <summary>{name}: a long value</summary>
      {values}
    </details>
  );
}

interface ListProps {
  planned: readonly Planned[];
  /** The id of the fixed process. */
  process: string;
  excluded: ReadonlySet<string>;
  onToggle: (key: string) => void;
}

export function InstanceList({ planned, process, excluded, onToggle }: ListProps) {
  const [shown, more] = useFirstRows(planned, ROWS);
  return (
    <div>
      <ul class="plain results" aria-label="Instances to correct">
        {shown.map(({ correction, plan }) => {
          const { processInstanceKey: key, businessId } = correction.instance;
          return (
            <li key={key}>
              <input
                type="checkbox"
                aria-label={`Correct ${businessId ?? key}`}
                checked={!excluded.has(key)}
                onChange={() => onToggle(key)}
              />
              <Row correction={correction} plan={plan} process={process} />
            </li>
          );
        })}
      </ul>
      {more}
    </div>
  );
}

function Row({ correction, plan, process }: Planned & { process: string }) {
  const { instance, results, caveats } = correction;
  const isWritten = (result: Change) =>
    plan.writes.some((it) => it.name === result.name && it.after === result.after);
  return (
    <div>
      <InstanceLink of={instance} />{" "}
      <span class="quiet">
        {instance.processDefinitionId === process
          ? `version ${instance.processDefinitionVersion}`
          : `${instance.processDefinitionId}, the caller`}
        {plan.rerun && `; runs again from "${plan.rerun.name}"`}
        {instance.state === "SUSPENDED" && "; it stays suspended"}
      </span>
      {results
        .filter((it) => !isWritten(it))
        .map((it) => (
          <Difference key={it.name} {...it} name={`The element's ${it.name}`} />
        ))}
      {plan.writes.map((it) => (
        <Difference
          key={`${it.scopeKey} ${it.name}`}
          {...it}
          name={it.scope ? `${it.name} in "${it.scope}"` : it.name}
        />
      ))}
      {caveats.length > 0 && <div class="warned">Check it first: {caveats.join("; ")}.</div>}
    </div>
  );
}

/** Each line once, with the number of instances that have it. */
function Lines({ title, of }: { title: string; of: readonly string[][] }) {
  const lines = Map.groupBy(
    of.flatMap((it) => [...new Set(it)]),
    (it) => it,
  );
  if (lines.size === 0) return null;
  return (
    <section aria-label={title}>
      <h3>{title}</h3>
      <ul class="changes">
        {[...lines].map(([text, all]) => (
          <li key={text}>
            {text} <span class="quiet">({many(all.length, "instance")})</span>
          </li>
        ))}
      </ul>
    </section>
  );
}

export function Preview({ plans, version }: { plans: readonly Plan[]; version: number }) {
  const lines = (effects: readonly Effect[]) => effects.map((it) => `"${it.name}": ${it.text}`);
  const migrated = plans.reduce((sum, it) => sum + it.migrations.length, 0);
  return (
    <>
      <Lines
        title="Repeated, if the token takes the same path"
        of={plans.map((it) => lines(it.repeated))}
      />
      <Lines title="Canceled now" of={plans.map((it) => lines(it.canceled))} />
      <Lines title="Not repeated" of={plans.map((it) => it.kept)} />
      {plans.length > 0 && (
        <p class="quiet">
          {migrated > 0 && `${many(migrated, "instance")} will be migrated to version ${version}. `}
          Nothing outside Skep is undone or compensated.
        </p>
      )}
    </>
  );
}

/** Instances, grouped by their reasons. */
export function Reasons({ of }: { of: readonly { instance: ProcessInstance; reason: string }[] }) {
  return (
    <>
      {[...Map.groupBy(of, (it) => it.reason)].map(([reason, all]) => (
        <details key={reason} class="warned">
          <summary>
            {many(all.length, "instance")}: {reason}
          </summary>
          <p class="row padded">
            {all.slice(0, ROWS).map(({ instance }) => (
              <InstanceLink key={instance.processInstanceKey} of={instance} />
            ))}
            {all.length > ROWS && `and ${count(all.length - ROWS)} more`}
          </p>
        </details>
      ))}
    </>
  );
}
