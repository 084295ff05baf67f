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

/** How names and values are written for the user. */
export interface Wording {
  label(name: string): string;
  /** One text for each version of a value. */
  texts(name: string, versions: readonly (string | undefined)[]): string[];
}

interface Props {
  error: unknown;
  /** Without it, values are shown as JSON under their names. */
  wording?: Wording | undefined;
  /** The verb of the action that a choice repeats. */
  action: string;
  onResolve: (resolution: Resolution) => void;
}

export function SaveError({ error, wording, action, onResolve }: Props) {
  if (error instanceof ChangedError) {
    return (
      <div class="stack">
        <Failed error={error} />
        {error.changes.map((it) => (
          <Versions key={it.name} of={it} title="Change of" wording={wording} />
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
        <Versions key={it.name} of={it} title="Conflict in" wording={wording} />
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

interface VersionsProps extends Pick<Props, "wording"> {
  of: Change & Partial<Edit>;
  title: string;
}

export function Versions({ of, title, wording }: VersionsProps) {
  const label = wording?.label(of.name) ?? of.name;
  const versions = VERSIONS.filter(([version]) => version in of);
  const values = versions.map(([version]) => of[version]);
  const texts =
    wording?.texts(of.name, values) ??
    values.map((it, at) => (it === undefined ? "not set" : <code key={at}>{pretty(it)}</code>));
  return (
    <section class="conflict" aria-label={`${title} ${label}`}>
      <b>{label}</b>
      <dl>
        {versions.map(([version, heading], at) => (
          <div key={version}>
            <dt class="quiet">{heading}</dt>
            <dd>{texts[at]}</dd>
          </div>
        ))}
      </dl>
    </section>
  );
}
