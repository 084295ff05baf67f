/** Which decision needs which; drawn by bpmn.io's viewer. */
import { useEffect, useRef, useState } from "preact/hooks";
import type { DecisionInstance } from "../api/types.ts";
import { Failed } from "../parts/small.tsx";
import "../diagram/diagram.css";

interface Viewer {
  open(definitions: unknown): Promise<unknown>;
  destroy(): void;
  get(name: string): {
    get(id: string): unknown;
    zoom(to: string, center: string): void;
    addMarker(id: string, marker: string): void;
  };
}

/** Files without diagram information are common, and have no graph. */
export const hasGraph = (xml: string): boolean => /<(\w+:)?DMNShape\b/.test(xml);

export function Graph({ xml, evaluated }: { xml: string; evaluated: readonly DecisionInstance[] }) {
  const place = useRef<HTMLDivElement>(null);
  const [viewer, setViewer] = useState<Viewer>();
  const [error, setError] = useState<Error>();
  useEffect(() => {
    let drawn: Viewer | undefined;
    let isGone = false;
    const draw = async () => {
      const { DmnModdle, DrdViewer } = await import("./graph-viewer.ts");
      const { rootElement } = await DmnModdle().fromXML(xml, "dmn:Definitions");
      if (isGone) return;
      drawn = new DrdViewer({ container: place.current }) as Viewer;
      await drawn.open(rootElement);
      drawn.get("canvas").zoom("fit-viewport", "auto");
      setViewer(drawn);
    };
    draw().catch((cause: Error) => !isGone && setError(cause));
    return () => {
      isGone = true;
      drawn?.destroy();
    };
  }, [xml]);
  useEffect(() => {
    for (const { decisionDefinitionId: id } of evaluated) {
      if (viewer?.get("elementRegistry").get(id)) viewer.get("canvas").addMarker(id, "taken");
    }
  }, [viewer, evaluated]);
  if (error)
    return <Failed error={new Error(`The decision graph cannot be drawn: ${error.message}`)} />;
  return (
    <section
      class="sheet diagram graph"
      aria-label="Graph of decisions; the list above names those that were made"
      ref={place}
    />
  );
}
