/** What a task shows instead of a form. */
import { pretty } from "../json.ts";
import { Pairs } from "../parts/small.tsx";
import type { TaskPage } from "./ask.ts";

export function Unrecorded({ variables }: Pick<TaskPage, "variables">) {
  return (
    <>
      <p class="told warned">The values that this task ended with were not recorded.</p>
      {variables.length > 0 && (
        <details>
          <summary>Current variables, which may have changed since</summary>
          <VariableList variables={variables} />
        </details>
      )}
    </>
  );
}

export function VariableList({ variables }: Pick<TaskPage, "variables">) {
  return (
    <Pairs of={variables.map((it) => [it.name, <pre key={it.name}>{pretty(it.value)}</pre>])} />
  );
}

/** Only addresses of the web become links. */
export function ExternalForm({ reference }: { reference: string }) {
  return (
    <p>
      External form:{" "}
      {/^https?:\/\//i.test(reference) ? (
        <a href={reference} target="_blank" rel="noreferrer">
          {reference}
        </a>
      ) : (
        <code>{reference}</code>
      )}
    </p>
  );
}
