/** The text beside the diagram: the current frame, the variables as of it, and a search over all changes. */

import type { ComponentChildren } from "preact";
import { useMemo } from "preact/hooks";
import { UserTaskLink } from "../../access/link.tsx";
import { StepActions } from "../../correction/step-actions.tsx";
import { count } from "../../format.ts";
import { nameOf } from "../../model/elements.ts";
import type { Model } from "../../model/model.ts";
import { useFirstRows } from "../../parts/more.tsx";
import { Button, Key, Nothing, Time } from "../../parts/small.tsx";
import { PersonName } from "../../people/name.tsx";
import { causeOf, titleOf } from "./describe.ts";
import { type Change, elementOf, type Frame, type State } from "./frames.ts";
import type { Step } from "./steps.ts";
import { Value } from "./value.tsx";

/** Rows of a table at first, and with each "Show more". */
const ROWS = 50;

export interface PanelProps {
  frames: readonly Frame[];
  at: number;
  model: Model | undefined;
  /** The element id of each scope key. */
  scopeIds: ReadonlyMap<string, string>;
  onMove: (at: number) => void;
  /** Lists the changes that match a text. */
  onFind: (text: string) => void;
}

interface RowsProps {
  label: string;
  titles: readonly string[];
  changes: readonly Change[];
  cells: (change: Change) => ComponentChildren[];
  /** The frame whose rows stand out. */
  current?: number;
}

function Rows({ label, titles, changes, cells, current }: RowsProps) {
  const [shown, more] = useFirstRows(changes, ROWS);
  return (
    <>
      <table aria-label={label} class="recorded">
        <thead>
          <tr>
            {titles.map((it) => (
              <th key={it} class={it === "Step" ? "step-number" : ""}>
                {it}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {shown.map((it) => (
            <tr
              key={`${it.after.position} ${it.after.ordinal}`}
              class={it.frame === current ? "selected" : ""}
            >
              {cells(it).map((cell, column) => (
                <td key={titles[column]}>{cell}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {more}
    </>
  );
}

function variable({ after }: Change, { model, scopeIds, onFind }: PanelProps): ComponentChildren {
  const { name, scopeKey, processInstanceKey } = after;
  const scope = scopeIds.get(scopeKey ?? "");
  return (
    <>
      <Button class="bare link" title="List its changes" onClick={() => onFind(name ?? "")}>
        {name}
      </Button>
      {scopeKey !== processInstanceKey && (
        <span class="quiet" title={`Scope ${scopeKey}`}>
          {" "}
          in {scope ? nameOf(model, scope) : scopeKey}
        </span>
      )}
    </>
  );
}

const stepButton = ({ frame }: Change, { onMove }: PanelProps): ComponentChildren => (
  <Button class="bare link" aria-label={`Go to step ${frame + 1}`} onClick={() => onMove(frame)}>
    {count(frame + 1)}
  </Button>
);

function previous({ before, after }: Change): ComponentChildren {
  if (before) return <Value step={before} />;
  return (
    <span class="quiet">{after.type === "VARIABLE_CREATED" ? "not set" : "not recorded"}</span>
  );
}

const Pair = ({ name, children }: { name: string; children: ComponentChildren }) =>
  children ? (
    <div>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  ) : null;

export function FramePanel(props: PanelProps & { frame: Frame; state: State; process: string }) {
  const { frame, state, model, process } = props;
  const element = model?.elements.get(elementOf(frame) ?? "");
  const { first, subject, submission, changes } = frame;
  const tokens = [...state.badges]
    .filter(([id]) => !id.includes("#"))
    .map(([id, { active, incidents }]) =>
      active + incidents > 1
        ? `${nameOf(model, id)} (${count(active + incidents)})`
        : nameOf(model, id),
    );
  return (
    <section class="sheet" aria-label="Step">
      <h2>{titleOf(frame, model)}</h2>
      <dl class="pairs padded">
        <Pair name="Time">
          <Time at={first.timestamp} />
        </Pair>
        <Pair name="Triggered by">{first.cause && <Cause step={first} process={process} />}</Pair>
        <Pair name="Task completion">
          {submission && submission.causeKey !== first.causeKey && (
            <Cause step={submission} process={process} />
          )}
        </Pair>
        <Pair name="Submitted">
          {submission &&
            (["", "{}"].includes(submission.value ?? "") ? (
              "no variables"
            ) : (
              <Value step={submission} />
            ))}
        </Pair>
        <Pair name="Error">{subject?.type === "INCIDENT_CREATED" && <Value step={subject} />}</Pair>
        <Pair name="Tokens">{tokens.join(", ") || "none"}</Pair>
      </dl>
      {changes.length > 0 && (
        <Rows
          key={props.at}
          label="Changes of this step"
          titles={["Variable", "Before", "After"]}
          changes={changes}
          cells={(it) => [
            variable(it, props),
            previous(it),
            <Value key="after" step={it.after} before={it.before} />,
          ]}
        />
      )}
      {element && (
        <StepActions process={process} definition={first.processDefinitionKey} element={element} />
      )}
    </section>
  );
}

/** The command of a step, and its sender. */
function Command({ step }: { step: Step }) {
  const { cause, actorId, actorType } = step;
  if (!cause || !actorId) return <>{causeOf(step)}</>;
  return (
    <>
      {causeOf(step)}, by{" "}
      {actorType === "CLIENT" ? `client ${actorId}` : <PersonName username={actorId} />}
    </>
  );
}

function Cause({ step, process }: { step: Step; process: string }) {
  const { cause, causeKey } = step;
  return (
    <>
      <Command step={step} />{" "}
      {causeKey &&
        (cause === "USER_TASK_COMPLETION" ? (
          <UserTaskLink taskKey={causeKey} process={process}>
            View task
          </UserTaskLink>
        ) : (
          <Key value={causeKey} />
        ))}
    </>
  );
}

export function VariablesPanel(props: PanelProps & { state: State }) {
  const isLocal = ({ after }: Change) => Number(after.scopeKey !== after.processInstanceKey);
  const changes = [...props.state.scopes.values()]
    .flatMap((it) =>
      [...it].sort(([one], [other]) => (one < other ? -1 : 1)).map(([, change]) => change),
    )
    .sort((one, other) => isLocal(one) - isLocal(other));
  return (
    <section class="sheet">
      <h2>Variables after this step</h2>
      {changes.length === 0 ? (
        <Nothing>No variables.</Nothing>
      ) : (
        <Rows
          label="Variables after this step"
          titles={["Variable", "Value", "Step"]}
          changes={changes}
          current={props.at}
          cells={(it) => [
            variable(it, props),
            <Value key="value" step={it.after} />,
            stepButton(it, props),
          ]}
        />
      )}
    </section>
  );
}

/** The changes of the variable with this name, or else those whose name or value contains the text. */
function matching(all: readonly Change[], text: string): readonly Change[] {
  const named = all.filter((it) => it.after.name === text);
  const lower = text.toLowerCase();
  const contains = ({ after }: Change) =>
    [after.name, after.value].some((it) => it?.toLowerCase().includes(lower));
  return named.length > 0 ? named : all.filter(contains);
}

export function ChangesPanel(props: PanelProps & { text: string }) {
  const { frames, model, text, onFind } = props;
  const all = useMemo(() => frames.flatMap((it) => it.changes), [frames]);
  const found = useMemo(() => matching(all, text.trim()), [all, text]);
  const hasLong = useMemo(() => all.some((it) => it.after.isTruncated), [all]);
  const origin = ({ frame, after }: Change) => (
    <>
      {frames[frame] && titleOf(frames[frame], model)}
      <div class="quiet">
        <Command step={after} />
      </div>
    </>
  );
  return (
    <section class="sheet" id="replay-changes">
      <header class="row">
        <h2>All changes</h2>
        <input
          type="search"
          class="end"
          aria-label="Find a variable or value"
          placeholder="Find a variable or value"
          value={text}
          onInput={(event) => onFind(event.currentTarget.value)}
        />
      </header>
      {text !== "" && hasLong && (
        <p class="padded quiet">Long values are searched in their first 8 191 characters.</p>
      )}
      {found.length === 0 ? (
        <Nothing>No change matches.</Nothing>
      ) : (
        <Rows
          key={text}
          label="All changes"
          titles={["Step", "Variable", "Value", "Set by"]}
          changes={found}
          current={props.at}
          cells={(it) => [
            stepButton(it, props),
            variable(it, props),
            <Value key="value" step={it.after} before={it.before} />,
            origin(it),
          ]}
        />
      )}
    </section>
  );
}
