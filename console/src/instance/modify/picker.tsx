/** Puts one step of a modification together, from clicks on the diagram or from the lists that mirror them. */

import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { change } from "../../address.ts";
import { usePaged } from "../../api/paging.ts";
import type { ElementInstance, InstancePage } from "../../api/types.ts";
import { count } from "../../format.ts";
import { activationObstacle, ancestorsOf } from "../../model/elements.ts";
import type { Model } from "../../model/model.ts";
import { optionsOf } from "../../parts/form.tsx";
import { MorePages } from "../../parts/more.tsx";
import { Button, Failed } from "../../parts/small.tsx";
import { BODY, ELEMENTS, keyOf, pathText, usePaths } from "../scopes.ts";
import { NO_SELECTION, type Selection } from "../selection.ts";
import { activeBodies, tokenCount, tokensAndJoins } from "../tokens.ts";
import type { Draft } from "./draft.ts";
import { overlaps, type Step } from "./plan.ts";

interface Props {
  page: InstancePage;
  model: Model;
  labels: ReadonlyMap<string, string>;
  selection: Selection;
  draft: Draft;
}

export function Picker(props: Props) {
  const { pending } = props.draft;
  const row = useRef<HTMLDivElement>(null);
  const isFirst = useRef(true);
  // The pressed button is replaced, so the keyboard continues at the start of the new controls.
  useEffect(() => {
    if (!isFirst.current && document.activeElement === document.body)
      row.current?.querySelector("select")?.focus({ preventScroll: true });
    isFirst.current = false;
  }, [pending === undefined]);
  return (
    <div class="row" ref={row}>
      {pending ? <Target {...props} step={pending} /> : <Source {...props} />}
    </div>
  );
}

function Source({ page, model, labels, selection, draft }: Props) {
  const id = selection.element ?? "";
  const element = labels.has(id) ? model.elements.get(id) : undefined;
  const tokens = useMemo(() => tokensAndJoins(page), [page]);
  const number = tokenCount(tokens.get(id));
  const path = selection.path ?? [];
  const selected = path.at(-1)?.element;
  const [choice, setChoice] = useState<{ key: string; isOne: boolean }>();
  const choices = selected?.type === BODY ? activeBodies(page, id) : number;
  const canBeOne = choices > 1 && selected?.endDate === null;
  const isOne = canBeOne && (choice?.key === keyOf(selected) ? choice.isOne : !!selection.key);
  const token = { keys: path.map((it) => keyOf(it.element)), label: pathText(path, model) };
  const source = { from: id, to: "", variables: "", ...(isOne && { token }) };
  // A selected token that has ended, or is not loaded yet, must not turn into "all tokens".
  const isStale = selection.key !== undefined && selected?.endDate !== null;
  const isPlanned = overlaps(draft.steps, source);
  const canTake = number > 0 && !isStale && !isPlanned;
  const obstacle = element && activationObstacle(model, element);
  const tokenWord = isOne || number <= 1 ? "token" : "tokens";
  return (
    <>
      <ElementList
        label="Element"
        labels={labels}
        active={(it) => tokenCount(tokens.get(it))}
        value={id}
        onChange={(element) => change({ ...NO_SELECTION, element })}
      />
      {canBeOne && (
        <select
          aria-label="Tokens"
          value={isOne ? "one" : "all"}
          onChange={(event) =>
            setChoice({ key: keyOf(selected), isOne: event.currentTarget.value === "one" })
          }
        >
          <option value="all">All {count(number)} tokens</option>
          <option value="one">Only {token.label}</option>
        </select>
      )}
      <Button disabled={!canTake} onClick={() => draft.setPending({ kind: "move", ...source })}>
        Move {tokenWord}
      </Button>
      <Button
        disabled={!canTake}
        onClick={() => draft.setSteps([...draft.steps, { kind: "end", ...source }])}
      >
        Cancel {tokenWord}
      </Button>
      <Button
        disabled={!element || obstacle !== undefined}
        onClick={() =>
          chooseTarget(page, model, draft, { kind: "start", from: "", to: id, variables: "" })
        }
      >
        Add token
      </Button>
      <span class="quiet">
        {!element && "Click an element in the diagram, or select one token in the history."}
        {isPlanned ? "A change of this token is planned." : obstacle}
        {isStale && selected && number > 0 && " The selected element instance has ended."}
      </span>
    </>
  );
}

/** The sub-process around a step's target of which the user has to choose an instance. */
function ambiguousScope(page: InstancePage, model: Model, step: Step): string | undefined {
  const tokens = tokensAndJoins(page);
  const active = ancestorsOf(model, step.to).filter((it) => tokens.has(it));
  // The server infers the scopes that the target shares with the source.
  const inferred = step.from ? [step.from, ...ancestorsOf(model, step.from)] : [];
  const isAmbiguous = (id: string) =>
    !inferred.includes(id) &&
    (model.elements.get(id)?.isMultiInstance || tokenCount(tokens.get(id)) > 1);
  return active.some(isAmbiguous) ? active[0] : undefined;
}

/** Plans a step that has its target, unless the target needs another decision. */
export function chooseTarget(page: InstancePage, model: Model, draft: Draft, step: Step): void {
  const target = model.elements.get(step.to);
  const isComplete =
    target &&
    !activationObstacle(model, target) &&
    (step.ancestor || !ambiguousScope(page, model, step));
  draft.setPending(isComplete ? undefined : step);
  if (isComplete) draft.setSteps([...draft.steps, step]);
}

function Target({ page, model, labels, draft, step }: Props & { step: Step }) {
  const target = model.elements.get(step.to);
  const obstacle = target && activationObstacle(model, target);
  const scope = obstacle ? undefined : ambiguousScope(page, model, step);
  const { ancestor, ...unscoped } = step;
  return (
    <>
      <span>
        {step.kind === "move" ? (
          <>
            Move from <b>{step.token?.label ?? labels.get(step.from)}</b> to
          </>
        ) : (
          "Add a token at"
        )}
      </span>
      <ElementList
        label="Target"
        labels={labels}
        value={step.to}
        onChange={(to) => draft.setPending({ ...unscoped, to })}
      />
      {scope && (
        <ScopeList
          key={scope}
          page={page}
          model={model}
          scope={scope}
          value={ancestor?.key ?? ""}
          onChange={(it) => draft.setPending({ ...step, ancestor: it })}
        />
      )}
      <Button
        disabled={!target || obstacle !== undefined || (scope !== undefined && !ancestor)}
        onClick={() => chooseTarget(page, model, draft, step)}
      >
        {step.kind === "move" ? "Move here" : "Add here"}
      </Button>
      <Button onClick={() => draft.setPending(undefined)}>Back</Button>
      <span class={obstacle ? "warned" : "quiet"} role="status">
        {obstacle ??
          (scope ? "Choose the scope that gets the token." : "Click the target in the diagram.")}
      </span>
    </>
  );
}

interface ElementListProps {
  label: string;
  labels: ReadonlyMap<string, string>;
  /** The number of tokens at an element. Elements with tokens are listed first. */
  active?: (id: string) => number;
  value: string;
  onChange: (id: string) => void;
}

function ElementList({ label, labels, active, value, onChange }: ElementListProps) {
  const sorted = [...labels].sort(([, one], [, other]) => one.localeCompare(other));
  const groups = Map.groupBy(sorted, ([id]) => Boolean(active?.(id)));
  const options = (hasTokens: boolean) => optionsOf(groups.get(hasTokens) ?? []);
  return (
    <select
      aria-label={label}
      value={labels.has(value) ? value : ""}
      onChange={(event) => onChange(event.currentTarget.value)}
    >
      <option value="">Choose an element…</option>
      {groups.has(true) && <optgroup label="With tokens">{options(true)}</optgroup>}
      {active ? <optgroup label="Without tokens">{options(false)}</optgroup> : options(false)}
    </select>
  );
}

/** Instances of a sub-process per page. */
const SCOPES_PAGE = 200;

interface ScopeListProps extends Pick<Props, "page" | "model"> {
  scope: string;
  value: string;
  onChange: (ancestor: NonNullable<Step["ancestor"]>) => void;
}

function ScopeList({ page, model, scope, value, onChange }: ScopeListProps) {
  const instance = page.instance.processInstanceKey;
  const list = usePaged<ElementInstance>(
    ["changing", "scopes"],
    ELEMENTS,
    {
      filter: {
        processInstanceKey: instance,
        elementId: scope,
        state: "ACTIVE",
        type: { $neq: BODY },
      },
      sort: [{ field: "elementInstanceKey", order: "ASC" }],
    },
    { size: SCOPES_PAGE },
  );
  const keys = list.data?.items.map(keyOf) ?? [];
  const paths = usePaths(instance, keys, model);
  const labelOf = (key: string) => {
    const path = paths.data?.[key] ?? [];
    return path.some((it) => it.iteration)
      ? pathText(path, model)
      : `${pathText(path, model)} ${key}`;
  };
  return (
    <>
      <select
        aria-label="Scope"
        value={value}
        onChange={({ currentTarget: { value: key } }) => onChange({ key, label: labelOf(key) })}
      >
        <option value="" disabled>
          Choose a scope…
        </option>
        {optionsOf(keys.filter((key) => paths.data?.[key]).map((key) => [key, labelOf(key)]))}
      </select>
      <MorePages list={list} what="scopes" />
      <Failed error={list.error ?? paths.error} />
    </>
  );
}
