/** A window over the page; Escape and the cross close it, what was typed stays while it is open. */
import type { ComponentChildren } from "preact";
import { useEffect, useId, useRef } from "preact/hooks";
import { Icon } from "./icon.tsx";

interface Props {
  title: ComponentChildren;
  onClose: () => void;
  /** At the side of the page, which can be read and used meanwhile. */
  isDrawer?: boolean;
  children: ComponentChildren;
}

export function Dialog({ title, onClose, isDrawer = false, children }: Props) {
  const dialog = useRef<HTMLDialogElement>(null);
  const label = useId();
  useEffect(() => {
    const before = document.activeElement;
    if (isDrawer) dialog.current?.show();
    else dialog.current?.showModal();
    return () => {
      if (before instanceof HTMLElement && before.isConnected) before.focus();
    };
  }, [isDrawer]);
  return (
    <dialog
      ref={dialog}
      class={isDrawer ? "drawer" : ""}
      aria-labelledby={label}
      onCancel={(event) => {
        event.preventDefault();
        onClose();
      }}
      onKeyDown={(event) => {
        if (isDrawer && event.key === "Escape") onClose();
      }}
    >
      <header>
        <h2 id={label}>{title}</h2>
        <button type="button" class="bare" aria-label="Close" onClick={onClose}>
          <Icon name="close" />
        </button>
      </header>
      {children}
    </dialog>
  );
}

/** A dialog's buttons: Cancel, then its own. */
export function DialogFooter({
  onCancel,
  children,
}: {
  onCancel: () => void;
  children: ComponentChildren;
}) {
  return (
    <footer class="row">
      <span class="end" />
      <button type="button" onClick={onCancel}>
        Cancel
      </button>
      {children}
    </footer>
  );
}
