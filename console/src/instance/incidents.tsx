/** The open incidents of an instance and of the instances that it called. */

import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { changed } from "../address.ts";
import { useModel } from "../api/ask.ts";
import { isPartial } from "../api/paging.ts";
import type { Incident, InstancePage as Page } from "../api/types.ts";
import { nameOf } from "../model/elements.ts";
import type { Model } from "../model/model.ts";
import { Icon } from "../parts/icon.tsx";
import { More } from "../parts/more.tsx";
import { Button } from "../parts/small.tsx";
import { pathText, usePaths } from "./scopes.ts";
import { repairAddress, selecting } from "./selection.ts";

const INCIDENTS_SHOWN = 3;
const INCIDENTS_STEP = 50;

export function Incidents({
  page,
  model,
  incidents,
  onRepair,
  onMore,
}: {
  page: Page;
  model: Model | undefined;
  incidents: readonly Incident[];
  onRepair: ((it: Incident) => void) | undefined;
  onMore: () => void;
}) {
  const readsAll = useAccess().can("PROCESS_DEFINITION:READ_PROCESS_INSTANCE");
  const [shown, setShown] = useState(INCIDENTS_SHOWN);
  // Open incidents are sorted first, so more of them can only follow an open one.
  const hasMore = incidents.length === page.incidents.items.length && isPartial(page.incidents);
  const more = () => {
    setShown(shown + INCIDENTS_STEP);
    if (hasMore && shown + INCIDENTS_STEP > incidents.length) onMore();
  };
  const names = new Map(page.elementInstances.items.map((it) => [it.elementId, it.elementName]));
  const instance = page.instance.processInstanceKey;
  const own = incidents.slice(0, shown).filter((it) => it.processInstanceKey === instance);
  const paths = usePaths(
    instance,
    own.map((it) => it.elementInstanceKey),
    model,
  ).data;
  const placeOf = (it: Incident) =>
    pathText(paths?.[it.elementInstanceKey] ?? [], model) ||
    (names.get(it.elementId) ?? it.elementId);
  return (
    <>
      {page.instance.hasIncident && incidents.length === 0 && !readsAll && (
        <p class="told warned">
          <Icon name="incident" /> A called instance has an incident, but you may not read its
          process.
        </p>
      )}
      {incidents.slice(0, shown).map((it) => (
        <div class="failed incident-line" key={it.incidentKey}>
          <Icon name="incident" />
          <span title={it.errorMessage}>
            {own.includes(it) ? (
              <a href={changed(selecting(it))}>{placeOf(it)}</a>
            ) : (
              <ElementName of={it} />
            )}
            {it.processInstanceKey !== page.instance.processInstanceKey && (
              <>
                {" "}
                in <a href={repairAddress(it)}>a called instance</a>
              </>
            )}
            : {it.errorMessage}
          </span>
          {onRepair && own.includes(it) && (
            <Button class="main" onClick={() => onRepair(it)}>
              Repair
            </Button>
          )}
        </div>
      ))}
      <More
        shown={Math.min(shown, incidents.length)}
        page={{ totalItems: incidents.length, hasMoreTotalItems: hasMore }}
        what="incidents"
        onMore={more}
      />
    </>
  );
}

/** The element of an incident in a called instance, which has another model. */
function ElementName({ of }: { of: Incident }) {
  const model = useModel(of.processDefinitionKey, of.processDefinitionId).data;
  return <b>{nameOf(model, of.elementId)}</b>;
}
