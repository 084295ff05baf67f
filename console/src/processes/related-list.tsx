/** The deployed files that go with a deployment. The user can leave each out. */
import { Icon } from "../parts/icon.tsx";
import { toggled } from "../parts/table.tsx";
import type { Related } from "./related.ts";

interface Props {
  related: Related;
  /** File names. */
  omitted: ReadonlySet<string>;
  onChange: (omitted: ReadonlySet<string>) => void;
}

export function RelatedList({ related: { files, warnings }, omitted, onChange }: Props) {
  return (
    <>
      {files.length > 0 && (
        <section aria-label="Deployed with it">
          <h3>Deployed with it, unchanged</h3>
          <ul class="plain">
            {files.map(({ file: { name }, version, reason }) => (
              <li key={name}>
                <label>
                  <input
                    type="checkbox"
                    checked={!omitted.has(name)}
                    onChange={() => onChange(toggled(omitted, name))}
                  />{" "}
                  {name}, version {version} <span class="quiet">({reason})</span>
                </label>
              </li>
            ))}
          </ul>
        </section>
      )}
      {warnings.map((it) => (
        <p key={it} class="told warned" role="alert">
          <Icon name="incident" /> <span>{it}</span>
        </p>
      ))}
    </>
  );
}
