/** From which element tokens go to which other one. */
import { useEffect, useState } from "preact/hooks";
import { useModel } from "../api/ask.ts";
import type { ProcessInstance } from "../api/types.ts";
import { Failed, Loading } from "../parts/small.tsx";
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
  if (!model.data || !standing) return error ? <Failed error={error} /> : <Loading />;
  const elements = [...model.data.elements.values()].filter(
    (it) => it.kind !== "process" && it.kind !== "boundaryEvent",
  );
  const name = (id: string) => labelOf(model.data.elements.get(id) ?? { id, name: id });
  return (
    <div class="row">
      <label class="field">
        Move tokens from
        <select value={at} onChange={(event) => setSource(event.currentTarget.value)}>
          {standing.map((id) => (
            <option key={id} value={id}>
              {name(id)}
            </option>
          ))}
        </select>
      </label>
      <label class="field">
        To
        <select value={target} onChange={(event) => setTarget(event.currentTarget.value)}>
          <option value="">choose…</option>
          {elements.map((it) => (
            <option key={it.id} value={it.id}>
              {labelOf(it)}
            </option>
          ))}
        </select>
      </label>
    </div>
  );
}
