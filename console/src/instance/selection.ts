/** The selection that the diagram, the history and the details share. It is part of the URL. */
import { useQuery } from "@tanstack/preact-query";
import { address, type Query, usePlace } from "../address.ts";
import { post } from "../api/client.ts";
import type { ElementInstance, Found, Incident, InstancePage } from "../api/types.ts";
import type { Model } from "../model/model.ts";
import { BODY, ELEMENTS, keyOf, modelIdOf, type Path, usePaths } from "./scopes.ts";

export interface Selection {
  /** The id of the selected element. */
  element: string | undefined;
  /** Set if one instance of the element was selected, not the element as a whole. */
  key: string | undefined;
  /** The element instance whose variables are shown. Empty if there is none; undefined while loading. */
  path: Path | undefined;
  error: unknown;
}

export const NO_SELECTION = { element: "", elementInstance: "" };

/** The URL parameters that select an element instance. */
export const selecting = (it: { elementId: string; elementInstanceKey: string }): Query => ({
  element: modelIdOf(it),
  elementInstance: it.elementInstanceKey,
});

/** The instance that represents an element: a failed one, else an active one, else the latest. */
async function representative(instance: string, element: string, model: Model | undefined) {
  const isMultiInstance = model?.elements.get(element)?.isMultiInstance;
  const whole = isMultiInstance ? { type: BODY } : {};
  const preferences = [{ hasIncident: true }, { ...whole, state: "ACTIVE" }, whole];
  const found = await Promise.all(
    preferences.map((preference) =>
      post<Found<ElementInstance>>(ELEMENTS, {
        filter: { processInstanceKey: instance, elementId: element, ...preference },
        sort: [{ field: "elementInstanceKey", order: "DESC" }],
        page: { limit: 1 },
      }),
    ),
  );
  return found.flatMap((it) => it.items).map(keyOf)[0] ?? null;
}

export function useSelection(instance: string, model: Model | undefined): Selection {
  const { query } = usePlace();
  const named = query.get("element") || undefined;
  const key = /^\d+$/.exec(query.get("elementInstance") ?? "")?.[0];
  const implied = useQuery({
    queryKey: ["changing", "representative", instance, named, model !== undefined],
    queryFn: () => representative(instance, named ?? "", model),
    // Once found it stays, so that the variables do not change scope under the user.
    enabled: ({ state }) => named !== undefined && key === undefined && !state.data,
    gcTime: 0,
  });
  const shown = key ?? (named && implied.data);
  const paths = usePaths(instance, shown ? [shown] : [], model);
  const path = shown ? paths.data?.[shown] : named && shown === undefined ? undefined : NO_PATH;
  const last = path?.at(-1)?.element;
  // After a migration, the element instance knows its element better than the URL does.
  const element = key && last ? modelIdOf(last) : named;
  return { element, key, path, error: implied.error ?? paths.error };
}

const NO_PATH: Path = [];

/** The page of an incident's instance, with the repair open. */
export const repairAddress = (it: Incident): string =>
  address(["instances", it.processInstanceKey], { ...selecting(it), repair: it.incidentKey });

/** The props of the panels that follow the selection. */
export interface SelectionProps {
  page: InstancePage;
  model: Model | undefined;
  selection: Selection;
}
