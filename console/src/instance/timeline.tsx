/** The way of an instance, the newest first: the diagram's twin in words. */

import { useMemo, useState } from "preact/hooks";
import { address, changed } from "../address.ts";
import type { ElementInstance, InstancePage } from "../api/types.ts";
import { count } from "../format.ts";
import { Icon } from "../parts/icon.tsx";
import { More } from "../parts/more.tsx";
import { Nothing, Time } from "../parts/small.tsx";
import { type Kind, lasted, notes, type Row, rows, Scale } from "./timeline.ts";

const KINDS: readonly Kind[] = ["all", "active", "failed"];
/** Rows that are shown at first. */
const SHOWN = 200;

interface Props {
  page: InstancePage;
  element: string | undefined;
  onMore: () => void;
}

export function Timeline({ page, element, onMore }: Props) {
  const [kind, setKind] = useState<Kind>("all");
  const [text, setText] = useState("");
  const [shown, setShown] = useState(SHOWN);
  const { items, page: found } = page.elementInstances;
  const now = useMemo(
    () => (page.instance.endDate ? Date.parse(page.instance.endDate) : Date.now()),
    [page],
  );
  const scale = useMemo(() => Scale.of(items, now), [items, now]);
  const said = useMemo(() => notes(page), [page]);
  const called = useMemo(
    () =>
      new Map(page.called.items.map((it) => [it.parentElementInstanceKey, it.processInstanceKey])),
    [page],
  );
  const all = useMemo(() => rows(items, kind, text), [items, kind, text]);
  const line = { scale, said, called, now, element };
  return (
    <section class="sheet timeline" aria-label="Timeline">
      <header class="row">
        <h2>Timeline</h2>
        <input
          type="search"
          aria-label="Find an element"
          placeholder="find"
          size={10}
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
        <span class="end row">
          {KINDS.map((one) => (
            <button
              type="button"
              key={one}
              class="bare"
              aria-pressed={one === kind}
              onClick={() => setKind(one)}
            >
              {one}
            </button>
          ))}
        </span>
      </header>
      <ul class="plain">
        {all.slice(0, shown).map((row) => (
          <li key={row.first.elementInstanceKey}>
            {row.items.length > 1 ? (
              <Group row={row} {...line} />
            ) : (
              <Line it={row.first} {...line} />
            )}
          </li>
        ))}
      </ul>
      {all.length === 0 && <Nothing>No element matches.</Nothing>}
      {all.length > shown && (
        <button type="button" class="bare more" onClick={() => setShown(shown + 1000)}>
          {count(all.length - shown)} more
        </button>
      )}
      <More shown={items.length} page={found} what="elements loaded" onMore={onMore} />
    </section>
  );
}

interface LineProps {
  scale: Scale;
  said: ReadonlyMap<string, string>;
  called: ReadonlyMap<string | null, string>;
  now: number;
  element: string | undefined;
}

function Line({ it, scale, said, called, now, element }: LineProps & { it: ElementInstance }) {
  const icon = it.hasIncident
    ? "incident"
    : it.state === "ACTIVE"
      ? "active"
      : it.state === "COMPLETED"
        ? "done"
        : "canceled";
  const from = scale.at(Date.parse(it.startDate));
  const to = scale.at(it.endDate ? Date.parse(it.endDate) : now);
  const child = called.get(it.elementInstanceKey);
  const isChosen = element === it.elementId;
  return (
    <div class={`line ${icon} ${isChosen ? "selected" : ""}`}>
      <Time at={it.startDate} />
      <a
        href={changed({ element: isChosen ? "" : it.elementId })}
        aria-current={isChosen ? "true" : undefined}
        title={it.elementId}
      >
        <span class={`state ${icon}`}>
          <Icon name={icon} />
        </span>{" "}
        {it.elementName}
      </a>
      <span class="track" title={lasted(it, now)} aria-hidden="true">
        <span style={{ left: `${from * 100}%`, width: `max(3px, ${(to - from) * 100}%)` }} />
      </span>
      <span class="note" title={said.get(it.elementInstanceKey)}>
        {child && <a href={address(["instances", child])}>called instance</a>}{" "}
        {said.get(it.elementInstanceKey) ?? lasted(it, now)}
      </span>
    </div>
  );
}

/** Many of one element: a line that opens. */
function Group({ row, ...line }: LineProps & { row: Row }) {
  const [isOpen, setIsOpen] = useState(false);
  const [shown, setShown] = useState(SHOWN);
  const [active, failed] = [
    row.items.filter((it) => it.endDate === null).length,
    row.items.filter((it) => it.hasIncident).length,
  ];
  return (
    <details open={isOpen} onToggle={(event) => setIsOpen(event.currentTarget.open)}>
      <summary>
        {row.first.elementName} × {count(row.items.length)}
        <span class="quiet">
          {active > 0 && `, ${count(active)} running`}
          {failed > 0 && `, ${count(failed)} with incidents`}
        </span>
      </summary>
      {isOpen &&
        row.items
          .slice(0, shown)
          .map((it) => <Line key={it.elementInstanceKey} it={it} {...line} />)}
      {isOpen && (
        <More
          shown={shown}
          page={{ totalItems: row.items.length }}
          onMore={() => setShown(shown + 1000)}
        />
      )}
    </details>
  );
}
