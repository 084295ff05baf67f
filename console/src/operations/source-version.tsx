/** A migration or a move applies to one definition. This narrows a selection of several to the chosen one. */
import { type ComponentChildren, Fragment } from "preact";
import { useMemo, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import type { ProcessInstance } from "../api/types.ts";
import { many } from "../format.ts";
import type { Preview } from "./preview.ts";

interface Props {
  found: Preview;
  /** False for actions that apply to any definition. */
  isNeeded: boolean;
  /** Reads the instances again, because those of the previous choice may have been migrated. */
  onSwitch: () => unknown;
  children: (narrowed: Preview) => ComponentChildren;
}

export function OneVersion({ found, isNeeded, onSwitch, children }: Props) {
  const access = useAccess();
  const [wanted, setWanted] = useState("");
  const groups = useMemo(
    () =>
      [...Map.groupBy(isNeeded ? found.able : [], (it) => it.processDefinitionKey)].sort(
        ([, one], [, other]) => other.length - one.length,
      ),
    [found, isNeeded],
  );
  const [chosen, able] = groups.find(([key]) => key === wanted) ?? groups[0] ?? [];
  const narrowed = useMemo(() => {
    if (!able || able.length === found.able.length) return found;
    const others = found.able.filter((it) => it.processDefinitionKey !== chosen);
    const refused = new Map(found.refused).set("of another version or process", others);
    return { ...found, able, refused };
  }, [found, chosen, able]);
  return (
    <>
      {groups.length > 1 && (
        <label class="field">
          Source version: one at a time
          <select
            value={chosen}
            onChange={async ({ currentTarget: { value } }) => {
              await onSwitch();
              setWanted(value);
            }}
          >
            {groups.map(([key, [first, ...rest]]) => (
              <option key={key} value={key}>
                {first && definitionOf(first)}
                {first && access.tenantOf(first) && `, tenant ${first.tenantId}`}:{" "}
                {many(rest.length + 1, "instance")}
              </option>
            ))}
          </select>
        </label>
      )}
      <Fragment key={chosen}>{children(narrowed)}</Fragment>
    </>
  );
}

export const definitionOf = (it: ProcessInstance): string =>
  `${it.processDefinitionName ?? it.processDefinitionId}, version ${it.processDefinitionVersion}`;
