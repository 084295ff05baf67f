/** Opens the correction of instances, for users who may migrate and modify them. */
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { ACTIONS, isOffered } from "../operations/actions.ts";
import { lazy } from "../parts/lazy.tsx";
import type { Props as DialogProps } from "./dialog.tsx";

const CorrectionDialog = lazy(async () => (await import("./dialog.tsx")).CorrectionDialog);

type Props = Omit<DialogProps, "onClose"> & { class?: string; children: ComponentChildren };

export function CorrectionButton({ class: style, children, ...props }: Props) {
  const access = useAccess();
  const [isOpen, setIsOpen] = useState(false);
  const { process } = props.subject;
  const mayRead = access.canProcess("READ_PROCESS_INSTANCE", process);
  if (!mayRead || ![ACTIONS.migrate, ACTIONS.move].every((it) => isOffered(access, it, process)))
    return null;
  return (
    <>
      <button type="button" class={style} onClick={() => setIsOpen(true)}>
        {children}
      </button>
      {isOpen && <CorrectionDialog {...props} onClose={() => setIsOpen(false)} />}
    </>
  );
}
