/** The history of an instance as a tree of scopes: the diagram in words. Each scope loads its children when it opens. */

import { useQuery } from "@tanstack/preact-query";
import { useEffect, useMemo, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { address } from "../address.ts";
import { useModel } from "../api/ask.ts";
import { findAll, isPartial, usePaged } from "../api/paging.ts";
import type { ElementInstance } from "../api/types.ts";
import { words } from "../format.ts";
import type { Model } from "../model/model.ts";
import { MorePages } from "../parts/more.tsx";
import { Button, Failed, Loading } from "../parts/small.tsx";
import { HistoryRow, type Tree, TreeContext, useTree } from "./history-row.tsx";
import {
  BODY,
  CONTAINERS,
  ELEMENTS,
  keyOf,
  knownParents,
  readIterations,
  type Scope,
  usePaths,
} from "./scopes.ts";
import type { SelectionProps } from "./selection.ts";
import { notes, Scale } from "./timeline.ts";

const FILTERS = { all: {}, active: { state: "ACTIVE" }, failed: { hasIncident: true } };
/** Rows of a scope per page. */
const PAGE = 50;
/** Iterations per page: few, so that they do not bury the steps before the multi-instance activity. */
const ITERATIONS_PAGE = 20;
/** Up to this many active or failed scopes in one list open by themselves. */
const AUTO_OPEN_MAX = 3;

const byKey = (order: "ASC" | "DESC") => [{ field: "elementInstanceKey", order }];

export function History({ page, model, selection }: SelectionProps) {
  const [kind, setKind] = useState<keyof typeof FILTERS>("all");
  const [text, setText] = useState("");
  const instance = page.instance.processInstanceKey;
  const times = useMemo(() => {
    const now = page.instance.endDate ? Date.parse(page.instance.endDate) : Date.now();
    return { now, scale: Scale.of(page.elementInstances.items, now), notes: notes(page) };
  }, [page]);
  const tree: Tree = { ...times, instance, selection, filter: FILTERS[kind] };
  return (
    <section class="sheet history" aria-label="History">
      <header class="row">
        <h2>History</h2>
        <input
          type="search"
          aria-label="Find an element"
          placeholder="Find an element"
          size={14}
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
        <span class="end row">
          {(["all", "active", "failed"] as const).map((one) => (
            <Button key={one} class="bare" aria-pressed={one === kind} onClick={() => setKind(one)}>
              {words(one)}
            </Button>
          ))}
        </span>
      </header>
      <div class="tree">
        <TreeContext.Provider value={tree}>
          {text.trim() === "" ? (
            <Children scope={instance} model={model} depth={0} />
          ) : (
            <Matches page={page} model={model} text={text.trim().toLowerCase()} />
          )}
        </TreeContext.Provider>
      </div>
    </section>
  );
}

/** The element instances whose name or id contains the text, from all scopes. */
function Matches({ page, model, text }: Omit<SelectionProps, "selection"> & { text: string }) {
  const { instance, filter } = useTree();
  // The server's patterns are case-sensitive, so the names are matched here.
  const known = [
    ...(model?.elements.values() ?? []),
    ...page.elementInstances.items.map((it) => ({ id: it.elementId, name: it.elementName })),
  ];
  const matching = known.filter((it) => `${it.name} ${it.id}`.toLowerCase().includes(text));
  const ids = [...new Set(matching.map((it) => it.id))].filter(
    (it) => it !== page.instance.processDefinitionId,
  );
  const list = usePaged<ElementInstance>(
    ["changing", "history"],
    ELEMENTS,
    {
      filter: { processInstanceKey: instance, elementId: { $in: ids }, ...filter },
      sort: byKey("DESC"),
    },
    { size: PAGE, enabled: ids.length > 0 },
  );
  const rows = ids.length > 0 ? list.data?.items : [];
  const paths = usePaths(instance, rows?.map(keyOf) ?? [], model);
  return (
    <>
      <ul class="plain">
        {rows?.map((element) => {
          const path = paths.data?.[keyOf(element)];
          return (
            <li key={keyOf(element)}>
              <HistoryRow scope={path?.at(-1) ?? { element }} path={path} model={model} depth={0} />
            </li>
          );
        })}
      </ul>
      <Status rows={rows} error={list.error ?? paths.error} />
      {ids.length > 0 && <MorePages list={list} what="elements" />}
    </>
  );
}

function Status({ rows, error }: { rows: readonly unknown[] | undefined; error: unknown }) {
  if (error) return <Failed error={error} />;
  if (!rows) return <Loading />;
  return rows.length === 0 ? <p class="quiet">No matching elements.</p> : null;
}

interface ChildrenProps {
  /** The key of an element instance or process instance. */
  scope: string;
  /** Set if the scope is a multi-instance body. */
  body?: ElementInstance | undefined;
  model: Model | undefined;
  depth: number;
}

/** The children of a scope: iterations in their order, other elements newest first. */
function Children({ scope, body, model, depth }: ChildrenProps) {
  const tree = useTree();
  const [text, setText] = useState("");
  const wanted = useIterationSearch(body, model, text.trim());
  const filter = { elementInstanceScopeKey: scope, ...tree.filter, ...wanted.filter };
  const sort = byKey(body ? "ASC" : "DESC");
  const size = body ? ITERATIONS_PAGE : PAGE;
  const key = ["changing", "history"];
  const list = usePaged<ElementInstance>(key, ELEMENTS, { filter, sort }, { size });
  const isLong = list.data !== undefined && isPartial(list.data);
  // A failed or selected child must not depend on where the list is cut, so it comes first.
  const pinsFailed = isLong && !("hasIncident" in filter);
  const failed = usePaged<ElementInstance>(
    key,
    ELEMENTS,
    { filter: { ...filter, hasIncident: true }, sort },
    { size, enabled: pinsFailed },
  );
  const loaded = [...((pinsFailed && failed.data?.items) || []), ...(list.data?.items ?? [])];
  const path = tree.selection.path ?? [];
  const selected = path.find(
    (_, at) => (path[at - 1]?.element.elementInstanceKey ?? tree.instance) === scope,
  );
  const isPinned =
    isLong && selected && !loaded.some((it) => keyOf(it) === keyOf(selected.element));
  const rows = [
    ...new Map(
      (isPinned ? [selected.element, ...loaded] : loaded).map((it) => [keyOf(it), it]),
    ).values(),
  ];
  for (const it of rows) knownParents(tree.instance).set(keyOf(it), scope);
  const iterations = useQuery({
    queryKey: ["changing", "iterations", rows.map(keyOf), model !== undefined],
    queryFn: ({ signal }) => readIterations(rows, model, signal),
    placeholderData: (before) => before,
    enabled: body !== undefined,
  });
  const few = (some: ElementInstance[]) => (some.length <= AUTO_OPEN_MAX ? some : []);
  const opened = [
    ...rows.filter((it) => it.hasIncident).slice(0, AUTO_OPEN_MAX),
    ...few(rows.filter((it) => it.endDate === null && hasChildren(it))),
  ];
  const what = body ? "iterations" : "elements";
  return (
    <div class="children" style={{ "--depth": depth }}>
      {body && (isLong || text !== "") && (
        <p>
          <input
            type="search"
            aria-label={`Find an iteration of ${body.elementName}`}
            placeholder="Find by number or item"
            size={24}
            value={text}
            onInput={(event) => setText(event.currentTarget.value)}
          />
        </p>
      )}
      <ul class="plain">
        {rows.map((element) => (
          <Node
            key={keyOf(element)}
            scope={{ element, iteration: body && (iterations.data?.[keyOf(element)] ?? {}) }}
            model={model}
            depth={depth}
            opens={opened.includes(element)}
          />
        ))}
      </ul>
      <Status
        rows={list.data && rows}
        error={list.error ?? failed.error ?? iterations.error ?? wanted.error}
      />
      {pinsFailed && <MorePages list={failed} what={`failed ${what}`} />}
      <MorePages list={list} what={what} />
    </div>
  );
}

/** A filter for the iterations that have this number, or whose item contains the text. */
function useIterationSearch(
  body: ElementInstance | undefined,
  model: Model | undefined,
  text: string,
) {
  const name = model?.elements.get(body?.elementId ?? "")?.inputElement;
  const { data, error } = useQuery({
    queryKey: ["changing", "iteration-search", body && keyOf(body), name, text],
    queryFn: async ({ signal }) => {
      const filters = [
        { name: "loopCounter", value: text.replace(/[#\s]/g, "") },
        ...(name ? [{ name, value: { $like: `*${text.replace(/[*?\\]/g, "\\$&")}*` } }] : []),
      ];
      const found = await Promise.all(
        filters.map((it) =>
          findAll("variables", { processInstanceKey: body?.processInstanceKey, ...it }, { signal }),
        ),
      );
      return found.flat().map((it) => it.scopeKey);
    },
    placeholderData: (before) => before,
    enabled: body !== undefined && text !== "",
  });
  // The body is not its own child: its key keeps the list from being empty, and matches nothing.
  const filter =
    body && text !== "" && data ? { elementInstanceKey: { $in: [keyOf(body), ...data] } } : {};
  return { filter, error };
}

const hasChildren = ({ type }: ElementInstance): boolean =>
  CONTAINERS.includes(type) || type === "CALL_ACTIVITY";

interface NodeProps {
  scope: Scope;
  model: Model | undefined;
  depth: number;
  /** Opens the node. Only the user closes it. */
  opens: boolean;
}

function Node({ scope, model, depth, opens }: NodeProps) {
  const { element } = scope;
  const { path } = useTree().selection;
  const isOnPath = path?.some((it) => keyOf(it.element) === keyOf(element)) ?? false;
  const selectedKey = isOnPath && path?.at(-1)?.element.elementInstanceKey;
  const [isOpen, setIsOpen] = useState(opens || isOnPath);
  useEffect(() => {
    if (opens || selectedKey) setIsOpen(true);
  }, [opens, selectedKey]);
  const toggle = hasChildren(element) ? { isOpen, onToggle: () => setIsOpen(!isOpen) } : undefined;
  return (
    <li>
      <HistoryRow scope={scope} model={model} depth={depth} toggle={toggle} />
      {toggle?.isOpen &&
        (element.type === "CALL_ACTIVITY" ? (
          <Called caller={element} depth={depth + 1} />
        ) : (
          <Children
            scope={keyOf(element)}
            body={element.type === BODY ? element : undefined}
            model={model}
            depth={depth + 1}
          />
        ))}
    </li>
  );
}

/** The instance that a call activity started, with its own history. */
function Called({ caller, depth }: { caller: ElementInstance; depth: number }) {
  const filter = { parentElementInstanceKey: keyOf(caller) };
  const { data, error } = useQuery({
    queryKey: ["changing", "called", filter],
    queryFn: ({ signal }) => findAll("process-instances", filter, { signal }),
  });
  const called = data?.[0];
  const model = useModel(called?.processDefinitionKey, called?.processDefinitionId).data;
  const readsAll = useAccess().can("PROCESS_DEFINITION:READ_PROCESS_INSTANCE");
  return (
    <div class="children" style={{ "--depth": depth }}>
      {called ? (
        <>
          <p>
            <span class="quiet">Called instance of </span>
            <a href={address(["instances", called.processInstanceKey])}>
              {called.processDefinitionName ?? called.processDefinitionId} v
              {called.processDefinitionVersion}
            </a>
          </p>
          <Children scope={called.processInstanceKey} model={model} depth={depth} />
        </>
      ) : data ? (
        <p class="quiet">No called instance{!readsAll && " that you may read"}.</p>
      ) : (
        <Status rows={undefined} error={error} />
      )}
    </div>
  );
}
