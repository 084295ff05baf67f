/** From which element tokens go to which other one. */
import { useEffect, useState } from "preact/hooks";
import { useModel } from "../api/ask.ts";
import type { ProcessInstance } from "../api/types.ts";
import { Failed, Loading } from "../parts/small.tsx";
import type { Details } from "./actions.ts";
import { useStanding } from "./standing.ts";

interface Props {
  instances: readonly ProcessInstance[];
  from: string | undefined;
  onChange: (details: Details | undefined) => void;
}

export function MoveFields({ instances, from, onChange }: Props) {
  const [first] = instances;
  const isOne = instances.every((it) => it.processDefinitionKey === first?.processDefinitionKey);
  const model = useModel(first?.processDefinitionKey, first?.processDefinitionId);
  const counts = useStanding(instances);
  const standing = counts && [...counts.keys()];
  const [source, setSource] = useState(from ?? "");
  const [target, setTarget] = useState("");
  const at = source || standing?.[0] || "";
  useEffect(() => {
    const isWhole = at !== "" && target !== "" && isOne;
    onChange(isWhole ? { mapping: [{ sourceElementId: at, targetElementId: target }] } : undefined);
  }, [at, target, isOne, onChange]);
  if (!isOne) {
    return (
      <Failed
        error={
          new Error(
            "They are of different versions or processes. Filter by one version, then move.",
          )
        }
      />
    );
  }
  if (!model.data || !standing) return model.error ? <Failed error={model.error} /> : <Loading />;
  const elements = [...model.data.elements.values()].filter(
    (it) => it.kind !== "process" && it.kind !== "boundaryEvent",
  );
  const name = (id: string) => model.data.elements.get(id)?.name ?? id;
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
              {it.name}
            </option>
          ))}
        </select>
      </label>
    </div>
  );
}
