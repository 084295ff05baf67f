/** Which decision needs which; drawn by bpmn.io's viewer. */
import { useEffect, useRef, useState } from "preact/hooks";
import type { DecisionInstance } from "../api/types.ts";
import { Failed } from "../parts/small.tsx";
import type { Definitions } from "./graph-layout.ts";
import { asDmn13, hasLayout } from "./graph-source.ts";
import "../diagram/diagram.css";

interface Viewer {
  open(definitions: unknown): Promise<unknown>;
  destroy(): void;
  on(event: string, listener: (event: { element: { id: string } }) => void): void;
  get(name: string): {
    get(id: string): unknown;
    zoom(to: string, center: string): void;
    addMarker(id: string, marker: string): void;
  };
}

interface Props {
  xml: string;
  evaluated?: readonly DecisionInstance[];
  /** The ID of the decision that the page shows. */
  selected: string;
  onSelect: (id: string) => void;
}

export function Graph({ xml, evaluated = [], selected, onSelect }: Props) {
  const select = useRef(onSelect);
  select.current = onSelect;
  const place = useRef<HTMLDivElement>(null);
  const [viewer, setViewer] = useState<Viewer>();
  const [error, setError] = useState<Error>();
  /** The names of the elements that are not drawn. */
  const [missing, setMissing] = useState<string[]>([]);
  const isGenerated = !hasLayout(xml);
  useEffect(() => {
    let drawn: Viewer | undefined;
    let isGone = false;
    const draw = async () => {
      const { DmnModdle, DrdViewer } = await import("./graph-viewer.ts");
      const parsed = await DmnModdle().fromXML(asDmn13(xml), "dmn:Definitions");
      const definitions: Definitions = parsed.rootElement;
      if (isGenerated) (await import("./graph-layout.ts")).addGraphLayout(definitions);
      if (isGone) return;
      drawn = new DrdViewer({ container: place.current }) as Viewer;
      await drawn.open(definitions);
      const registry = drawn.get("elementRegistry");
      const absent = (definitions.drgElement ?? []).filter((it) => !registry.get(it.id));
      setMissing(absent.map((it) => it.name || it.id));
      drawn.get("canvas").zoom("fit-viewport", "auto");
      drawn.on("element.click", ({ element }) => select.current(element.id));
      setViewer(drawn);
    };
    draw().catch((cause: Error) => !isGone && setError(cause));
    return () => {
      isGone = true;
      drawn?.destroy();
    };
  }, [xml]);
  useEffect(() => {
    const mark = (id: string, marker: string) =>
      viewer?.get("elementRegistry").get(id) && viewer.get("canvas").addMarker(id, marker);
    for (const it of evaluated) mark(it.decisionDefinitionId, "taken");
    mark(selected, "current");
  }, [viewer, evaluated, selected]);
  if (error)
    return <Failed error={new Error(`The decision graph cannot be drawn: ${error.message}`)} />;
  return (
    <section class="sheet diagram graph" aria-label="Decision requirements graph">
      <div class="canvas" ref={place} />
      {(isGenerated || missing.length > 0) && (
        <p class="layout-note quiet">
          {isGenerated && "This layout is generated. "}
          {missing.length > 0 && `Not shown: ${missing.join(", ")}.`}
        </p>
      )}
    </section>
  );
}
