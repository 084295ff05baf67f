/** A window over the page. Escape and the cross close it, and ask first if that would discard input. */
import { type ComponentChildren, createPortal } from "preact";
import { useEffect, useId, useRef, useState } from "preact/hooks";
import { Button, CrossButton } from "./small.tsx";

interface Props {
  title: ComponentChildren;
  onClose: () => void;
  /** At the side of the page, which can be read and used meanwhile. */
  isDrawer?: boolean;
  /** Whether it holds input that is not sent. By default, it does once text is typed into one of its fields. */
  hasInput?: boolean | undefined;
  children: ComponentChildren;
}

const TEXT =
  "textarea, [contenteditable], input:not([type=search], [type=checkbox], [type=radio], [type=file], [list], .person-picker *)";

const textOf = (field: Element): string => (field as HTMLInputElement).value ?? field.textContent;

export function Dialog({ title, onClose, isDrawer = false, hasInput, children }: Props) {
  const dialog = useRef<HTMLDialogElement>(null);
  const label = useId();
  /** The text that each field had when it first got the focus. */
  const [entered] = useState(() => new Map<Element, string>());
  /** While it asks: the element that had the focus. */
  const [interrupted, setInterrupted] = useState<Element>();
  const keep = useRef<HTMLButtonElement>(null);
  useEffect(() => {
    const before = document.activeElement;
    if (isDrawer) dialog.current?.show();
    else dialog.current?.showModal();
    return () => {
      if (before instanceof HTMLElement && before.isConnected) before.focus();
    };
  }, [isDrawer]);
  useEffect(() => keep.current?.focus(), [interrupted]);
  const resume = () => {
    if (interrupted instanceof HTMLElement) interrupted.focus();
    setInterrupted(undefined);
  };
  const requestClose = () => {
    const isTyped = [...entered].some(([it, text]) => it.isConnected && textOf(it) !== text);
    if (hasInput ?? isTyped) setInterrupted(document.activeElement ?? document.body);
    else onClose();
  };
  const onEscape = (event: Event) => {
    event.preventDefault();
    if (interrupted) resume();
    else requestClose();
  };
  const content = (
    <dialog
      ref={dialog}
      class={isDrawer ? "drawer" : ""}
      aria-labelledby={label}
      onFocusIn={({ target }) => {
        if (target instanceof Element && target.matches(TEXT) && !entered.has(target))
          entered.set(target, textOf(target));
      }}
      // A file input that is dismissed fires it too.
      onCancel={(event) => event.target === dialog.current && onEscape(event)}
      // The browser lets a page prevent only the first of two close requests, but every key press.
      onKeyDown={(event) => {
        if (event.key === "Escape" && !event.defaultPrevented && !event.isComposing)
          onEscape(event);
      }}
    >
      <header>
        <h2 id={label}>{title}</h2>
        <CrossButton label="Close" onClick={requestClose} />
      </header>
      {interrupted && (
        <div class="told warned row" role="alert">
          Discard what you entered?
          <span class="end" />
          <Button ref={keep} onClick={resume}>
            Keep editing
          </Button>
          <Button class="danger" onClick={onClose}>
            Discard
          </Button>
        </div>
      )}
      {children}
    </dialog>
  );
  // Inside another form or dialog, Enter would submit that form and Escape would close both.
  return isDrawer ? content : createPortal(content, document.body);
}

interface FooterProps {
  /** The label of the button that cancels. */
  cancel?: string;
  onCancel: () => void;
  children: ComponentChildren;
}

/** A dialog's buttons: Cancel, then its own. */
export function DialogFooter({ cancel = "Cancel", onCancel, children }: FooterProps) {
  return (
    <footer class="row">
      <span class="end" />
      <Button onClick={onCancel}>{cancel}</Button>
      {children}
    </footer>
  );
}

interface ConfirmProps extends FooterProps {
  isDangerous?: boolean | undefined;
  disabled?: boolean;
  /** Without it, the button submits the form around it. */
  onConfirm?: () => void;
}

/** Cancel and one main button, whose label is `children`. */
export function ConfirmFooter({
  isDangerous,
  disabled,
  onConfirm,
  children,
  ...rest
}: ConfirmProps) {
  return (
    <DialogFooter {...rest}>
      <button
        type={onConfirm ? "button" : "submit"}
        class={isDangerous ? "main danger" : "main"}
        disabled={disabled}
        onClick={onConfirm}
      >
        {children}
      </button>
    </DialogFooter>
  );
}
