/**
 * A list of any length: rows have one height, and only those that can be seen are in the page. The first cell of
 * a row has the link that opens it.
 */
import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { changed } from "../address.ts";
import { useKeys } from "../keys.ts";

export interface Column<T> {
  title: string;
  /** Name in the address, where the list can be sorted by it. */
  sort?: string;
  /**
   * `narrow` columns are left out on small screens. So are `stamp` columns, which fit a key or a timestamp. An
   * `action` column fits one short button.
   */
  kind?: "narrow" | "number" | "wide" | "stamp" | "action";
  cell: (row: T) => ComponentChildren;
}

export interface TableProps<T> {
  label: string;
  rows: readonly T[];
  columns: readonly Column<T>[];
  keyOf: (row: T) => string;
  /** `name`, or `-name` for the largest first. */
  sort?: string;
  selected?: ReadonlySet<string>;
  onSelect?: ((keys: ReadonlySet<string>) => void) | undefined;
  /** Called when the end comes into sight. */
  onEnd?: () => void;
  /** Called with the index of the first rendered row. */
  onScroll?: (first: number) => void;
}

const ROW_HEIGHT = 40;
/** Rows beyond both edges of the screen, so that scrolling shows no holes. */
const MARGIN = 15;
/** Lists up to this length are in the page whole: a browser's own search finds everything. */
const WHOLE_MAX = 150;

export function Table<T>(props: TableProps<T>) {
  const { label, rows, columns, keyOf, sort, selected, onSelect } = props;
  const body = useRef<HTMLTableSectionElement>(null);
  const [first, last] = useSeen(body, rows.length, props.onEnd);
  useEffect(() => props.onScroll?.(first), [first, props.onScroll]);
  useRowKeys(body, onSelect && ((key) => onSelect(toggled(selected, key))));
  const shown = rows.slice(first, last);
  const all = rows.length > 0 && rows.every((row) => selected?.has(keyOf(row)));
  const width = columns.length + (onSelect ? 1 : 0);
  return (
    <table aria-label={label} aria-rowcount={rows.length + 1}>
      <thead>
        <tr>
          {onSelect && (
            <th class="check">
              <input
                type="checkbox"
                aria-label="Select all loaded rows"
                checked={all}
                onChange={() => onSelect(all ? new Set() : new Set(rows.map(keyOf)))}
              />
            </th>
          )}
          {columns.map((column) => (
            <Head key={column.title} column={column} sort={sort} />
          ))}
        </tr>
      </thead>
      <tbody ref={body}>
        <Gap rows={first} width={width} />
        {shown.map((row, at) => (
          <tr
            key={keyOf(row)}
            data-key={keyOf(row)}
            aria-rowindex={first + at + 2}
            class={selected?.has(keyOf(row)) ? "selected" : ""}
          >
            {onSelect && (
              <td class="check">
                <input
                  type="checkbox"
                  aria-label={`Select ${keyOf(row)}`}
                  checked={selected?.has(keyOf(row)) ?? false}
                  onChange={() => onSelect(toggled(selected, keyOf(row)))}
                />
              </td>
            )}
            {columns.map((column) => (
              <td key={column.title} class={column.kind ?? ""}>
                {column.cell(row)}
              </td>
            ))}
          </tr>
        ))}
        <Gap rows={rows.length - last} width={width} />
      </tbody>
    </table>
  );
}

function Head<T>({ column, sort }: { column: Column<T>; sort: string | undefined }) {
  const kind = column.kind ?? "";
  if (column.sort === undefined) return <th class={kind}>{column.title}</th>;
  const isDown = sort === `-${column.sort}`;
  const isUp = sort === column.sort;
  const order = isDown ? "descending" : isUp ? "ascending" : "none";
  return (
    <th class={kind} aria-sort={order}>
      <a href={changed({ sort: isDown ? column.sort : `-${column.sort}` })}>
        {column.title} <span aria-hidden="true">{isDown ? "↓" : isUp ? "↑" : ""}</span>
      </a>
    </th>
  );
}

const Gap = ({ rows, width }: { rows: number; width: number }) =>
  rows > 0 ? (
    <tr class="gap" style={{ height: `${rows * ROW_HEIGHT}px` }}>
      <td colSpan={width} />
    </tr>
  ) : null;

export function toggled(
  selected: ReadonlySet<string> | undefined,
  key: string,
): ReadonlySet<string> {
  const next = new Set(selected);
  if (!next.delete(key)) next.add(key);
  return next;
}

/** The rows that can be seen, from and to. */
function useSeen(
  body: { current: HTMLElement | null },
  length: number,
  onEnd?: () => void,
): readonly [number, number] {
  const [range, setRange] = useState<readonly [number, number]>([0, Math.min(length, WHOLE_MAX)]);
  const end = useRef(onEnd);
  end.current = onEnd;
  const look = () => {
    const top = body.current?.getBoundingClientRect().top;
    if (top === undefined) return;
    const first = Math.max(0, Math.floor(-top / ROW_HEIGHT) - MARGIN);
    const last = Math.min(length, Math.ceil((innerHeight - top) / ROW_HEIGHT) + MARGIN);
    const next: readonly [number, number] =
      length <= WHOLE_MAX ? [0, length] : [Math.min(first, length), last];
    setRange((now) => (now[0] === next[0] && now[1] === next[1] ? now : next));
    if (last >= length && length > 0) end.current?.();
  };
  useLayoutEffect(look, [length]);
  useEffect(() => {
    addEventListener("scroll", look, { passive: true });
    addEventListener("resize", look);
    return () => {
      removeEventListener("scroll", look);
      removeEventListener("resize", look);
    };
  });
  return range;
}

/** `j` and `k` go through the links of the rows, `x` selects. */
function useRowKeys(body: { current: HTMLElement | null }, onSelect?: (key: string) => void): void {
  const step = (by: 1 | -1) => {
    const links = [...(body.current?.querySelectorAll<HTMLElement>("tr[data-key] a") ?? [])];
    const firsts = links.filter((link) => link.closest("tr")?.querySelector("a") === link);
    const row = document.activeElement?.closest("tr");
    const at = firsts.findIndex((link) => link.closest("tr") === row);
    firsts[at === -1 ? 0 : Math.min(firsts.length - 1, Math.max(0, at + by))]?.focus();
  };
  useKeys({
    j: () => step(1),
    k: () => step(-1),
    x: () => {
      const key = document.activeElement?.closest<HTMLElement>("tr[data-key]")?.dataset.key;
      if (key !== undefined) onSelect?.(key);
    },
  });
}
