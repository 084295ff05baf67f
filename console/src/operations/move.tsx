/** From which element tokens go to which other one. */
import { useEffect, useState } from "preact/hooks";
import { useModel } from "../api/ask.ts";
import type { ProcessInstance } from "../api/types.ts";
import { SelectField } from "../parts/form.tsx";
import { LoadingOrFailed } from "../parts/small.tsx";
import type { Details } from "./actions.ts";
import { labelOf } from "./migration-nodes.ts";
import { useStanding } from "./standing.ts";

interface Props {
  /** Instances of one definition. */
  instances: readonly ProcessInstance[];
  onChange: (details: Details | undefined) => void;
}

export function MoveFields({ instances, onChange }: Props) {
  const [first] = instances;
  const model = useModel(first?.processDefinitionKey, first?.processDefinitionId);
  const counts = useStanding(instances);
  const standing = counts.data && [...counts.data.keys()];
  const [source, setSource] = useState("");
  const [target, setTarget] = useState("");
  const at = source || standing?.[0] || "";
  useEffect(() => {
    const isWhole = at !== "" && target !== "";
    onChange(isWhole ? { mapping: [{ sourceElementId: at, targetElementId: target }] } : undefined);
  }, [at, target, onChange]);
  const error = model.error ?? counts.error;
  if (!model.data || !standing) return <LoadingOrFailed error={error} />;
  const elements = [...model.data.elements.values()].filter(
    (it) => it.kind !== "process" && it.kind !== "boundaryEvent",
  );
  const name = (id: string) => labelOf(model.data.elements.get(id) ?? { id, name: id });
  return (
    <div class="row">
      <SelectField
        label="Move tokens from"
        value={at}
        options={standing.map((id) => [id, name(id)])}
        onChange={setSource}
      />
      <SelectField
        label="To"
        value={target}
        options={elements.map((it) => [it.id, labelOf(it)])}
        onChange={setTarget}
      >
        <option value="">choose…</option>
      </SelectField>
    </div>
  );
}
