/** Shows the correction's dialog above the page: a correction changes the page's instance, and so may remove its own button. */
import { useEffect, useState } from "preact/hooks";
import { lazy } from "../parts/lazy.tsx";
import type { Props } from "./dialog.tsx";

const CorrectionDialog = lazy(async () => (await import("./dialog.tsx")).CorrectionDialog);

export type Correctable = Omit<Props, "onClose">;

let show: ((it: Correctable) => void) | undefined;

export const openCorrection = (it: Correctable): void => show?.(it);

export function CorrectionHost() {
  const [open, setOpen] = useState<Correctable>();
  useEffect(() => {
    show = setOpen;
  }, []);
  return open ? <CorrectionDialog {...open} onClose={() => setOpen(undefined)} /> : null;
}
