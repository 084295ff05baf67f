/** Which decision needs which; drawn by bpmn.io's viewer. */
import { useEffect, useRef, useState } from "preact/hooks";
import type { DecisionInstance } from "../api/types.ts";
import { many } from "../format.ts";
import { Failed } from "../parts/small.tsx";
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

const hasLayout = (xml: string): boolean => /<(\w+:)?DMNShape\b/.test(xml);

/** The viewer reads only DMN 1.3. */
const NAMESPACE = "https://www.omg.org/spec/DMN/20191111/MODEL/";

/** A file without a layout gets one if it has a requirement to show. */
export const hasGraph = (xml: string): boolean =>
  hasLayout(xml) ||
  (xml.includes(NAMESPACE) && /<(\w+:)?(information|knowledge)Requirement\b/.test(xml));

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
  /** Elements that a generated layout cannot show. */
  const [services, setServices] = useState(0);
  useEffect(() => {
    let drawn: Viewer | undefined;
    let isGone = false;
    const draw = async () => {
      const { addGraphLayout, DmnModdle, DrdViewer } = await import("./graph-viewer.ts");
      const { rootElement } = await DmnModdle().fromXML(xml, "dmn:Definitions");
      if (isGone) return;
      setServices(hasLayout(xml) ? 0 : addGraphLayout(rootElement));
      drawn = new DrdViewer({ container: place.current }) as Viewer;
      await drawn.open(rootElement);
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
      {!hasLayout(xml) && (
        <p class="layout-note quiet">
          This layout is generated.{" "}
          {services > 0 && `Not shown: ${many(services, "decision service")}.`}
        </p>
      )}
    </section>
  );
}
