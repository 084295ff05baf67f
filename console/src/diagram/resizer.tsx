/** The handle that changes a diagram's height, by pointer or keyboard. The browser remembers the height. */
import { useRef, useState } from "preact/hooks";
import { browserStorage } from "../storage.ts";

/** Room for one row of tasks. */
const HEIGHT_MIN = 160;
/** Keeps the handle within reach on a large screen. */
const HEIGHT_MAX = 1_600;
const KEY_STEP = 40;
/** Leaves the top of what follows the diagram on the screen. */
const SCREEN_SHARE = 0.52;

const limited = (height: number) => Math.round(Math.min(HEIGHT_MAX, Math.max(HEIGHT_MIN, height)));

/** A height in pixels; setting `undefined` restores the default, which is at most what the diagram needs. */
export function useHeight(
  name: string,
  needed: number,
): [number, (height: number | undefined) => void] {
  const key = `diagram-height ${name}`;
  const [chosen, setChosen] = useState(() => Number(browserStorage.get(key)) || undefined);
  const [initial] = useState(innerHeight * SCREEN_SHARE);
  const choose = (height: number | undefined) => {
    setChosen(height);
    // With full or disabled storage, a height lasts only as long as its page.
    if (height === undefined) browserStorage.remove(key);
    else browserStorage.set(key, String(height));
  };
  return [limited(chosen ?? Math.min(initial, needed)), choose];
}

interface Props {
  height: number;
  onChange: (height: number | undefined) => void;
}

export function Resizer({ height, onChange }: Props) {
  const offset = useRef(0);
  const byKey: Record<string, number> = {
    ArrowUp: height - KEY_STEP,
    ArrowDown: height + KEY_STEP,
    Home: HEIGHT_MIN,
    End: HEIGHT_MAX,
  };
  return (
    // biome-ignore lint/a11y/useSemanticElements: a window splitter is focusable and has a value, unlike <hr>
    <div
      class="resizer"
      role="separator"
      tabIndex={0}
      aria-label="Diagram height"
      aria-orientation="horizontal"
      aria-valuenow={height}
      aria-valuemin={HEIGHT_MIN}
      aria-valuemax={HEIGHT_MAX}
      title="Drag or use the arrow keys to resize; double-click to reset"
      onPointerDown={(event) => {
        event.currentTarget.setPointerCapture(event.pointerId);
        offset.current = height - event.clientY;
      }}
      onPointerMove={(event) => {
        if (event.currentTarget.hasPointerCapture(event.pointerId))
          onChange(limited(offset.current + event.clientY));
      }}
      onDblClick={() => onChange(undefined)}
      onKeyDown={(event) => {
        const next = byKey[event.key];
        if (next === undefined) return;
        event.preventDefault();
        onChange(limited(next));
      }}
    />
  );
}
