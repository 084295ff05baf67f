/** One element instance in the history. */

import { createContext } from "preact";
import { useContext, useEffect, useRef } from "preact/hooks";
import { address, changed } from "../address.ts";
import { count } from "../format.ts";
import type { Model } from "../model/model.ts";
import { Icon } from "../parts/icon.tsx";
import { Button, Time } from "../parts/small.tsx";
import { PersonName } from "../people/name.tsx";
import { BODY, itemText, keyOf, type Path, pathText, type Scope, scopeName } from "./scopes.ts";
import { NO_SELECTION, type Selection, selecting } from "./selection.ts";
import { lasted, type Note, type Scale } from "./timeline.ts";

/** The state that all rows of a history share. */
export interface Tree {
  instance: string;
  selection: Selection;
  filter: object;
  scale: Scale;
  notes: ReadonlyMap<string, Note>;
  now: number;
}

export const TreeContext = createContext<Tree | undefined>(undefined);

export function useTree(): Tree {
  const tree = useContext(TreeContext);
  if (!tree) throw new Error("useTree needs a History");
  return tree;
}

const STATES = {
  ACTIVE: ["active", "Active"],
  COMPLETED: ["done", "Completed"],
  TERMINATED: ["canceled", "Canceled"],
  INCIDENT: ["incident", "Incident"],
} as const;

interface Props {
  scope: Scope;
  /** Given where the row is shown outside the tree. */
  path?: Path | undefined;
  model: Model | undefined;
  depth: number;
  toggle?: { isOpen: boolean; onToggle: () => void } | undefined;
}

export function HistoryRow({ scope, path, model, depth, toggle }: Props) {
  const { instance, selection, scale, notes, now } = useTree();
  const { element: it, iteration } = scope;
  const row = useRef<HTMLDivElement>(null);
  const isSelected =
    (selection.key ?? selection.path?.at(-1)?.element.elementInstanceKey) === keyOf(it);
  useEffect(() => {
    if (isSelected && row.current) scrollTreeTo(row.current);
  }, [isSelected]);
  const [icon, state] = STATES[it.hasIncident ? "INCIDENT" : it.state];
  const from = scale.at(Date.parse(it.startDate));
  const to = scale.at(it.endDate ? Date.parse(it.endDate) : now);
  const name = scopeName(scope, model);
  // An element of a called instance is selected on that instance's page, which has its diagram.
  const href =
    it.processInstanceKey === instance
      ? changed(selection.key === keyOf(it) ? NO_SELECTION : selecting(it))
      : address(["instances", it.processInstanceKey], selecting(it));
  const { text, username } = notes.get(keyOf(it)) ?? {};
  const note = [
    path && !iteration && path.length > 1 && `in ${pathText(path.slice(0, -1), model)}`,
    it.type === BODY && "multi-instance",
    iteration?.item && itemText(iteration.item),
    text,
  ]
    .filter(Boolean)
    .join(" · ");
  return (
    <div
      ref={row}
      class={`line ${icon} ${isSelected ? "selected" : ""}`}
      style={{ "--depth": depth }}
    >
      <span class="name">
        {toggle ? (
          <Button
            class="bare toggle"
            aria-expanded={toggle.isOpen}
            aria-label={`${it.type === BODY ? "Iterations" : "Contents"} of ${name}`}
            onClick={toggle.onToggle}
          />
        ) : (
          <span class="toggle" />
        )}
        <span class={`state ${icon}`} role="img" aria-label={state} title={state}>
          <Icon name={icon} />
        </span>
        <a
          href={href}
          aria-current={isSelected ? "true" : undefined}
          title={`${name} (${it.elementId})`}
        >
          <span>{scopeName({ element: it }, model)}</span>
          {iteration?.number && ` #${count(iteration.number)}`}
        </a>
      </span>
      <span class="note" title={note}>
        {note || lasted(it, now)}
        {username && (
          <>
            {" "}
            <PersonName username={username} isPlain />
          </>
        )}
      </span>
      <span class="track" title={lasted(it, now)} aria-hidden="true">
        <span style={{ left: `${from * 100}%`, width: `max(3px, ${(to - from) * 100}%)` }} />
      </span>
      <Time at={it.startDate} />
    </div>
  );
}

/** Scrolls only the tree: `scrollIntoView` would also move the page away from the diagram. */
function scrollTreeTo(row: HTMLElement): void {
  const tree = row.closest(".tree");
  if (!tree) return;
  const [outer, inner] = [tree.getBoundingClientRect(), row.getBoundingClientRect()];
  if (inner.top < outer.top || inner.bottom > outer.bottom)
    tree.scrollTop += inner.top - outer.top - outer.height / 3;
}
