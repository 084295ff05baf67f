/**
 * A BPMN diagram with what happens on it. It is drawn by bpmn.io's viewer, whose watermark has to stay as it is. A page
 * also shows in text whatever its diagram shows.
 */
import type { ComponentChildren, RefObject } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { useListener } from "../parts/listener.ts";
import { Button, Loading } from "../parts/small.tsx";
import type { ElementBadge } from "./badges.ts";
import { NoLayout } from "./choose-layout.ts";
import { type Drawn, draw } from "./draw.ts";
import { contentHeight } from "./geometry.ts";
import { LayoutNote } from "./layout-note.tsx";
import { Resizer, useHeight } from "./resizer.tsx";
import { PADDING_PX } from "./viewport.ts";
import "./diagram.css";

interface Props {
  xml: string;
  label: string;
  /** The process to show where a file has several diagrams. */
  process?: string;
  badges?: ReadonlyMap<string, ElementBadge>;
  /** Elements and flows that were passed. */
  taken?: ReadonlySet<string>;
  /** CSS classes by element id; several are separated by spaces. */
  markers?: Readonly<Record<string, string>>;
  selected?: string | undefined;
  onSelect?: (element: string | undefined) => void;
  /** Opens on the whole diagram instead of at a readable zoom. */
  opensWhole?: boolean;
  /** Makes the diagram resizable. Its height is remembered under this name. */
  resizable?: string;
  /** Controls below the diagram, which stay with it in full screen. */
  children?: ComponentChildren;
}

const ZOOM_STEP = 1.25;

export function Diagram(props: Props) {
  const { xml, label, process, badges, taken, markers, selected, resizable } = props;
  const frame = useRef<HTMLElement>(null);
  const place = useRef<HTMLDivElement>(null);
  const [drawn, setDrawn] = useState<Drawn>();
  const [fault, setFault] = useState("");
  /** The file for which the user has asked for a generated layout. */
  const [replaced, setReplaced] = useState<string>();
  const prefersGenerated = replaced === xml;
  const ownHeight = useMemo(() => contentHeight(xml), [xml]);
  const needed = Math.ceil(drawn?.generatedHeight ?? ownHeight) + 2 * PADDING_PX;
  const [height, setHeight] = useHeight(resizable ?? "", needed);
  const isFullScreen = useIsFullScreen(frame);
  const clicked = useRef<string | undefined>(undefined);
  const onSelect = useRef(props.onSelect);
  onSelect.current = props.onSelect;

  useEffect(() => {
    let current: Drawn | undefined;
    let isGone = false;
    setFault("");
    const onClick = (element: string | undefined) => {
      clicked.current = element;
      onSelect.current?.(element);
    };
    draw(place.current, xml, { process, prefersGenerated }, onClick)
      .then((it) => {
        current = it;
        if (isGone) it.destroy();
        else setDrawn(it);
      })
      .catch((error: Error) => {
        const lead = error instanceof NoLayout ? "" : "The diagram cannot be drawn: ";
        if (!isGone) setFault(lead + error.message);
      });
    return () => {
      isGone = true;
      setDrawn(undefined);
      current?.destroy();
    };
  }, [xml, process, prefersGenerated]);

  const [failed, active] = useMemo(() => {
    const having = (field: keyof ElementBadge) =>
      [...(badges ?? [])].filter(([, it]) => it[field]).map(([id]) => id);
    return [having("incidents"), having("active")];
  }, [badges]);
  useLayoutEffect(() => {
    drawn?.camera.follow([selected ? [selected] : [], failed, active]);
  }, [drawn, selected, failed, active]);
  useLayoutEffect(() => {
    if (props.opensWhole) drawn?.camera.fit();
  }, [drawn, props.opensWhole]);
  useLayoutEffect(() => {
    // What was clicked is in view already, if only in part.
    if (selected && selected !== clicked.current) drawn?.camera.reveal(selected);
    clicked.current = undefined;
  }, [drawn, selected]);
  useEffect(() => drawn?.badges.show(badges ?? new Map()), [drawn, badges]);

  const all = (ids: Iterable<string>, marker: string) => [...ids].map((id): Marker => [id, marker]);
  useMarkers(drawn, all(taken ?? [], "taken"));
  useMarkers(drawn, all(drawn?.camera.innermost(failed).map((it) => it.id) ?? [], "has-incident"));
  useMarkers(drawn, all(selected ? [selected] : [], "chosen"));
  useMarkers(
    drawn,
    Object.entries(markers ?? {}).flatMap(([id, names]) =>
      (names.match(/\S+/g) ?? []).map((name): Marker => [id, name]),
    ),
  );

  const control = (text: string, title: string, action: () => unknown) => (
    <Button
      class="bare"
      title={title}
      aria-label={text.length === 1 ? title : undefined}
      onClick={action}
    >
      {text}
    </Button>
  );
  return (
    <section class="diagram" aria-label={label} ref={frame}>
      <div class="canvas">
        <div
          class="drawing"
          ref={place}
          hidden={fault !== ""}
          style={resizable ? { height: `${height}px` } : { "--needed": `${needed}px` }}
        />
        {fault !== "" && <p class="nothing">{fault}</p>}
        {!drawn && fault === "" && <Loading />}
        {drawn && (
          <div class="zoom">
            {control("+", "Zoom in", () => drawn.camera.zoom(ZOOM_STEP))}
            {control("−", "Zoom out", () => drawn.camera.zoom(1 / ZOOM_STEP))}
            {control("Fit", "Show the whole diagram", () => drawn.camera.fit())}
            {(selected || failed.length + active.length > 0) &&
              control("Locate", "Zoom to the selected, failed or active element", () =>
                drawn.camera.locate(),
              )}
            {document.fullscreenEnabled &&
              (isFullScreen
                ? control("Exit full screen", "Escape", () => document.exitFullscreen())
                : control("Full screen", "", () => frame.current?.requestFullscreen()))}
          </div>
        )}
      </div>
      {drawn && <LayoutNote drawn={drawn} onGenerate={() => setReplaced(xml)} />}
      {resizable && !isFullScreen && fault === "" && (
        <Resizer height={height} onChange={setHeight} />
      )}
      {props.children}
    </section>
  );
}

type Marker = [element: string, name: string];

/** Adds these markers, and removes the ones that it added before. */
function useMarkers(drawn: Drawn | undefined, markers: readonly Marker[]): void {
  useEffect(() => {
    if (!drawn) return;
    const drawable = () => markers.filter(([element]) => drawn.has(element));
    for (const marker of drawable()) drawn.canvas.addMarker(...marker);
    return () => {
      for (const marker of drawable()) drawn.canvas.removeMarker(...marker);
    };
  }, [drawn, markers.join(" ")]);
}

function useIsFullScreen(element: RefObject<HTMLElement | null>): boolean {
  const [isFullScreen, setIsFullScreen] = useState(false);
  useListener(document, "fullscreenchange", () =>
    setIsFullScreen(document.fullscreenElement === element.current),
  );
  return isFullScreen;
}
