/** The items of the iterations around an incident, ready to be corrected: a bad item is the usual cause. */

import { useQuery } from "@tanstack/preact-query";
import type { Variable } from "../api/types.ts";
import { JsonField } from "../instance/json-field.tsx";
import { type Path, scopeName } from "../instance/scopes.ts";
import { fullValue } from "../instance/variables.tsx";
import { fault, pretty } from "../json.ts";
import { Failed, Loading } from "../parts/small.tsx";

/** The changed items with their JSON texts, by variable key. */
export type ItemEdits = Readonly<Record<string, { item: Variable; text: string } | undefined>>;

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
  if (value === undefined) return full.error ? <Failed error={full.error} /> : <Loading />;
  const stored = pretty(value);
  const edited = edits[item.variableKey]?.text;
  return (
    <JsonField
      label={`${item.name} in ${scope}, as JSON`}
      value={edited ?? stored}
      fault={edited === undefined ? undefined : fault(edited)}
      onInput={(text) =>
        onChange({ ...edits, [item.variableKey]: text === stored ? undefined : { item, text } })
      }
    />
  );
}
