/** The error of an attempt to save. For a conflict, it shows the values and lets the user choose. */
import { pretty } from "../json.ts";
import { Failed } from "../parts/small.tsx";
import { ConflictError, type Resolution } from "./resolver.ts";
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
  if (!(error instanceof ConflictError)) return <Failed error={error} />;
  const { conflicts } = error;
  return (
    <div class="stack">
      <Failed error={error} />
      {conflicts.map((it) => (
        <section key={it.name} class="conflict" aria-label={`Conflict in ${it.name}`}>
          <b>{it.name}</b>
          <dl>
            {VERSIONS.map(([version, title]) => (
              <div key={version}>
                <dt class="quiet">{title}</dt>
                <dd>
                  {it[version] === undefined ? "not set" : <code>{pretty(it[version])}</code>}
                </dd>
              </div>
            ))}
          </dl>
        </section>
      ))}
      <div class="row">
        <button type="button" onClick={() => onResolve({ keep: "current", conflicts })}>
          {action} with the current values
        </button>
        <button type="button" class="danger" onClick={() => onResolve({ keep: "mine", conflicts })}>
          {action} with my values
        </button>
      </div>
    </div>
  );
}
