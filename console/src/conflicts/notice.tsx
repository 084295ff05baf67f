/** The error of an attempt to save. For a conflict, it shows the values and lets the user choose. */
import { pretty } from "../json.ts";
import { Button, Failed } from "../parts/small.tsx";
import {
  type Change,
  ChangedError,
  ConflictError,
  type Edit,
  type Resolution,
} from "./resolver.ts";
import "./conflicts.css";

const VERSIONS = [
  ["opened", "Before"],
  ["current", "Current"],
  ["mine", "Yours"],
] as const;

interface Props {
  error: unknown;
  /** The verb of the action that a choice repeats. */
  action: string;
  onResolve: (resolution: Resolution) => void;
}

export function SaveError({ error, action, onResolve }: Props) {
  if (error instanceof ChangedError) {
    return (
      <div class="stack">
        <Failed error={error} />
        {error.changes.map((it) => (
          <Versions key={it.name} of={it} label={`Change of ${it.name}`} />
        ))}
      </div>
    );
  }
  if (!(error instanceof ConflictError)) return <Failed error={error} />;
  const { conflicts } = error;
  return (
    <div class="stack">
      <Failed error={error} />
      {conflicts.map((it) => (
        <Versions key={it.name} of={it} label={`Conflict in ${it.name}`} />
      ))}
      <div class="row">
        <Button onClick={() => onResolve({ keep: "current", conflicts })}>
          {action} with the current values
        </Button>
        <Button class="danger" onClick={() => onResolve({ keep: "mine", conflicts })}>
          {action} with my values
        </Button>
      </div>
    </div>
  );
}

function Versions({ of, label }: { of: Change & Partial<Edit>; label: string }) {
  return (
    <section class="conflict" aria-label={label}>
      <b>{of.name}</b>
      <dl>
        {VERSIONS.filter(([version]) => version in of).map(([version, title]) => (
          <div key={version}>
            <dt class="quiet">{title}</dt>
            <dd>{of[version] === undefined ? "not set" : <code>{pretty(of[version])}</code>}</dd>
          </div>
        ))}
      </dl>
    </section>
  );
}
