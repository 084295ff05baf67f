/** The outcome of a correction's item in plain words. */
import type { BatchItem } from "../api/types.ts";

const STALE =
  /^Expected process instance '(\d+)' to be as it was examined, but (?:it (has ended|has moved on|has been migrated|has changed)|these variables have changed: (.+)|(a worker has activated .+))$/s;

/** Why the engine has rejected an item. It continues "not changed, because". */
export function rejectionOf({
  itemKey,
  errorMessage,
}: Pick<BatchItem, "itemKey" | "errorMessage">) {
  const [, key, state, names, activation] = STALE.exec(errorMessage ?? "") ?? [];
  if (!key) return `the engine rejected a step: ${errorMessage}`;
  if (activation) return `${activation} with an old value since the preview`;
  const instance = key === itemKey ? "it" : "a process that it called";
  return `${instance} ${state ?? `has received a new value for ${names}`} since the preview`;
}

export function outcomeOf(item: BatchItem): string {
  switch (item.state) {
    case "COMPLETED":
      return "Corrected";
    case "FAILED":
      return `Not changed, because ${rejectionOf(item)}`;
    case "ACTIVE":
      return "Not changed yet";
    default:
      return "Not changed";
  }
}
