/** The items of the iterations around an incident, ready to be corrected: a bad item is the usual cause. */

import { useQuery } from "@tanstack/preact-query";
import type { Variable } from "../api/types.ts";
import { type Resolution, Resolver } from "../conflicts/resolver.ts";
import { JsonField } from "../instance/json-field.tsx";
import { type Path, scopeName } from "../instance/scopes.ts";
import { setVariables } from "../instance/variable-editor.tsx";
import { fullValue } from "../instance/variables.tsx";
import { fault, pretty } from "../json.ts";
import { LoadingOrFailed } from "../parts/small.tsx";

export interface ItemEdit {
  item: Variable;
  /** The JSON text that the edit began with. */
  opened: string;
  text: string;
}

/** The changed items, by variable key. */
export type ItemEdits = Readonly<Record<string, ItemEdit | undefined>>;

/** Writes none of the items if one has a conflict. */
export async function saveItems(
  edits: readonly ItemEdit[],
  resolution: Resolution | undefined,
): Promise<void> {
  const resolver = new Resolver(resolution);
  const current = await Promise.all(edits.map((it) => fullValue(it.item)));
  const kept = edits.filter(
    ({ item: { name }, opened, text: mine }, at) =>
      resolver.pick({ name, opened, mine, current: current[at] }) === mine,
  );
  resolver.check();
  for (const { item, text } of kept)
    await setVariables(item.scopeKey, [[item.name, text]], "local");
}

interface Props {
  path: Path;
  edits: ItemEdits;
  onChange: (edits: ItemEdits) => void;
}

export function Items({ path, ...rest }: Props) {
  return (
    <>
      {path.map((scope) => {
        const item = scope.iteration?.item;
        return (
          item && <Item key={item.variableKey} item={item} scope={scopeName(scope)} {...rest} />
        );
      })}
    </>
  );
}

function Item({
  item,
  scope,
  edits,
  onChange,
}: Omit<Props, "path"> & { item: Variable; scope: string }) {
  const full = useQuery({
    queryKey: ["full-value", item.variableKey],
    queryFn: () => fullValue(item),
    enabled: item.isTruncated === true,
    gcTime: 0,
  });
  const value = item.isTruncated ? full.data : item.value;
  if (value === undefined) return <LoadingOrFailed error={full.error} />;
  const opened = edits[item.variableKey]?.opened ?? pretty(value);
  const edited = edits[item.variableKey]?.text;
  return (
    <JsonField
      label={`${item.name} in ${scope}, as JSON`}
      value={edited ?? opened}
      fault={edited === undefined ? undefined : fault(edited)}
      onInput={(text) =>
        onChange({
          ...edits,
          [item.variableKey]: text === opened ? undefined : { item, opened, text },
        })
      }
    />
  );
}
