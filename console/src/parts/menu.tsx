/** A button that opens a list of links or buttons. A choice, Escape or a click elsewhere closes it. */
import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";

interface Props {
  title: string;
  /** The class of its button. */
  class?: string;
  /** It contains the link to the current page. */
  isCurrent?: boolean;
  children: ComponentChildren;
}

export function Menu({ title, class: style, isCurrent, children }: Props) {
  const menu = useRef<HTMLDetailsElement>(null);
  const close = (keepsFocus: boolean) => {
    if (keepsFocus) menu.current?.querySelector("summary")?.focus();
    menu.current?.removeAttribute("open");
  };
  useEffect(() => {
    const onClick = ({ target }: Event) => {
      if (!menu.current?.open || !(target instanceof Element)) return;
      const isInside = menu.current.contains(target);
      if (!isInside || target.closest("a, button")) close(isInside);
    };
    addEventListener("click", onClick, true);
    return () => removeEventListener("click", onClick, true);
  }, []);
  return (
    <details
      class="menu choices"
      name="menu"
      ref={menu}
      onKeyDown={(event) => {
        if (event.key !== "Escape" || !menu.current?.open) return;
        event.preventDefault();
        close(true);
      }}
    >
      <summary class={style} aria-current={isCurrent ? "true" : undefined}>
        {title}
      </summary>
      <div class="sheet">{children}</div>
    </details>
  );
}
