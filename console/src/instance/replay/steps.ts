/** Loads the recorded steps of an instance, or derives steps without variables from its element instances. */
import { useQuery, useQueryClient } from "@tanstack/preact-query";
import { get, post } from "../../api/client.ts";
import { isPartial, searchAll } from "../../api/paging.ts";
import type { ProcessInstanceStep, StepCoverage } from "../../api/schema.ts";
import type { ElementInstance, Found } from "../../api/types.ts";
import { ELEMENTS } from "../scopes.ts";

/** A recorded step. One that is derived has only the required fields. */
export type Step = Pick<ProcessInstanceStep, "type" | "timestamp" | "processDefinitionKey"> &
  Partial<ProcessInstanceStep>;

/** Rows that are loaded at first, and with each "Load more". */
export const LOAD_STEP = 50_000;
const PAGE = 5_000;
/** Characters of values for each row of `LOAD_STEP`. It bounds the memory of a history with large values. */
const CHARS_PER_ROW = 1_000;

interface Recorded {
  steps: Step[];
  cursor: string | undefined;
  hasMore: boolean;
  coverage: StepCoverage;
}

const path = (instance: string): string => `/v2/process-instances/${instance}/steps`;

/** Steps are only ever appended, so a refresh continues after the last one. */
export function useRecorded(instance: string, max: number) {
  const client = useQueryClient();
  const key = ["changing", "steps", instance];
  return useQuery({
    queryKey: [...key, max],
    queryFn: async ({ signal }): Promise<Recorded> => {
      const before =
        client.getQueryData<Recorded>([...key, max]) ??
        client.getQueryData<Recorded>([...key, max - LOAD_STEP]);
      let [steps, cursor] = [before?.steps ?? [], before?.cursor];
      const isFull = () =>
        steps.length >= max ||
        steps.reduce((sum, it) => sum + (it.value?.length ?? 0), 0) >= max * CHARS_PER_ROW;
      // A size limit may end a page early, so only the count or an empty page ends the list.
      let hasMore = true;
      while (hasMore && !isFull()) {
        const page = { limit: PAGE, after: cursor };
        const found = await post<Found<Step>>(`${path(instance)}/search`, { page }, signal);
        if (found.items.length > 0) steps = steps.concat(found.items);
        cursor = found.page.endCursor ?? cursor;
        hasMore = found.items.length > 0 && found.page.totalItems !== steps.length;
        hasMore ||= found.items.length > 0 && found.page.hasMoreTotalItems === true;
      }
      const coverage = await get<StepCoverage>(`${path(instance)}/coverage`, signal);
      return { steps, cursor, hasMore, coverage };
    },
    placeholderData: (before) => before,
    structuralSharing: false,
    gcTime: 10_000,
  });
}

/** The value of a step, also if the list has truncated it. */
export async function wholeValue(step: Step): Promise<string> {
  if (!step.isTruncated) return step.value ?? "";
  const { items } = await post<Found<Step>>(
    `${path(step.processInstanceKey ?? "")}/search?truncateValues=false`,
    { filter: { position: step.position, ordinal: step.ordinal } },
  );
  if (items[0]?.value === undefined) throw new Error("The step is no longer in the history.");
  return items[0].value;
}

/** The oldest element instances, in the order of their activation. */
export function useElements(instance: string, max: number, enabled: boolean) {
  return useQuery({
    queryKey: ["changing", "replayed-elements", instance, max],
    queryFn: async ({ signal }) => {
      const filter = { processInstanceKey: instance };
      const found = await searchAll<ElementInstance>(ELEMENTS, { filter }, { signal, max });
      return { elements: found.items, hasMore: isPartial(found) };
    },
    placeholderData: (before) => before,
    enabled,
  });
}
