/** One version of a decision: its requirements graph and its logic. */

import { useAccess } from "../access/context.ts";
import { address, go } from "../address.ts";
import type { DecisionDefinition } from "../api/types.ts";
import { PREFIX } from "../base-path.ts";
import { EditLink } from "../editor/link.tsx";
import { Failed, Key, Loading } from "../parts/small.tsx";
import { Graph } from "./graph.tsx";
import { hasGraph } from "./graph-source.ts";
import { Logic } from "./logic.tsx";
import { useDecisionDefinitions, useDecisionFile, xmlPath } from "./queries.ts";

export function Definition({ definition }: { definition: DecisionDefinition }) {
  const access = useAccess();
  const { decisionDefinitionKey: key, decisionDefinitionId: id } = definition;
  const file = useDecisionFile(key, id);
  const graph = useDecisionDefinitions({
    decisionRequirementsKey: definition.decisionRequirementsKey,
  });
  const link = (it: DecisionDefinition) =>
    address(["decisions"], {
      decision: it.decisionDefinitionId,
      version: String(it.version),
      tenant: access.tenantOf(it),
    });
  const open = (element: string) => {
    const other = graph.data?.find((it) => it.decisionDefinitionId === element);
    if (other && element !== id) go(link(other));
  };
  const decision = file.data?.decisions.get(id);
  const required = graph.data?.filter((it) => decision?.requires.includes(it.decisionDefinitionId));
  return (
    <>
      <Failed error={file.error ?? graph.error} />
      {file.isLoading && <Loading />}
      {file.data && hasGraph(file.data.xml) && (
        <Graph xml={file.data.xml} selected={id} onSelect={open} />
      )}
      {decision && (
        <section class="sheet">
          <header class="row">
            <h2>Version {definition.version}</h2>
            <Key value={key} />
            {required && required.length > 0 && (
              <nav class="row" aria-label="Required decisions">
                <span class="quiet">Requires</span>
                {required.map((it) => (
                  <a key={it.decisionDefinitionKey} href={link(it)}>
                    {it.name || it.decisionDefinitionId}
                  </a>
                ))}
              </nav>
            )}
            <span class="end" />
            {definition.version > 1 && (
              <a
                class="button"
                href={address(["versions"], {
                  decision: id,
                  tenant: access.tenantOf(definition),
                  to: String(definition.version),
                })}
              >
                Compare versions
              </a>
            )}
            <a
              class="button"
              href={PREFIX + xmlPath(key)}
              download={`${id}-${definition.version}.dmn`}
            >
              Download DMN
            </a>
            <EditLink of={{ decision: key }} />
          </header>
          <Logic decision={decision} />
        </section>
      )}
    </>
  );
}
