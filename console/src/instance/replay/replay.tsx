/** Replays an instance: a slider moves through its history, with the tokens and variables as of each step. */
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { change, here, usePlace } from "../../address.ts";
import { useModel } from "../../api/ask.ts";
import type { StepCoverage } from "../../api/schema.ts";
import type { InstancePage } from "../../api/types.ts";
import { Diagram } from "../../diagram/diagram.tsx";
import { count } from "../../format.ts";
import type { Model } from "../../model/model.ts";
import { Button, Failed, Loading, Nothing } from "../../parts/small.tsx";
import { ElementWarnings } from "../warnings.tsx";
import { deriveSteps } from "./derive.ts";
import { titleOf } from "./describe.ts";
import { elementOf, framesOf, stateAt } from "./frames.ts";
import { ChangesPanel, FramePanel, VariablesPanel } from "./panels.tsx";
import { LOAD_STEP, type Step, useElements, useRecorded } from "./steps.ts";
import "./replay.css";

/** Browsers limit how often a page may change its URL, so the URL follows the slider with a delay. */
const URL_DELAY_MS = 300;
const PLAY_MS = 700;

interface Props {
  page: InstancePage;
  model: Model | undefined;
}

export function Replay({ page, model }: Props) {
  const { processInstanceKey: key, processDefinitionId: process } = page.instance;
  const [max, setMax] = useState(LOAD_STEP);
  const wantsTokens = usePlace().query.has("tokens");
  const recorded = useRecorded(key, max);
  const hasSteps = Boolean(recorded.data?.steps.length);
  const isDerived = recorded.data !== undefined && (!hasSteps || wantsTokens);
  const elements = useElements(key, max, isDerived);
  const derived = useMemo(
    () =>
      isDerived && elements.data
        ? deriveSteps(page, elements.data.elements, model, !elements.data.hasMore)
        : undefined,
    [isDerived, page, elements.data, model],
  );
  const steps = isDerived ? derived : recorded.data?.steps;
  const error = recorded.error ?? elements.error;
  return (
    <>
      <Failed error={error} />
      {recorded.data && (
        <Coverage
          coverage={recorded.data.coverage}
          process={process}
          hasSteps={hasSteps}
          wantsTokens={wantsTokens}
        />
      )}
      {(isDerived ? elements.data : recorded.data)?.hasMore && (
        <p class="told warned row">
          Only the beginning of this long history is loaded.
          <Button onClick={() => setMax(max + LOAD_STEP)}>Load more</Button>
        </p>
      )}
      {steps ? (
        <Player steps={steps} page={page} hasVariables={!isDerived} />
      ) : (
        !error && <Loading />
      )}
    </>
  );
}

interface CoverageProps {
  coverage: StepCoverage;
  process: string;
  hasSteps: boolean;
  wantsTokens: boolean;
}

function Coverage({ coverage, process, hasSteps, wantsTokens }: CoverageProps) {
  if (coverage.isComplete && !wantsTokens) return null;
  if (!hasSteps) {
    return (
      <div class="told warned" role="note">
        <span>
          This replay has only tokens, ordered by their times.{" "}
          {coverage.isRecording ? (
            "Variable history is on for this version, but the instance has taken no step since it was turned on."
          ) : (
            <>
              To record variables, start the brokers with <code>--variable-history {process}</code>,
              or deploy the process with the extension property <code>skep.variableHistory</code>{" "}
              set to <code>true</code>.
            </>
          )}
        </span>
      </div>
    );
  }
  return (
    <div class="told warned row" role="note">
      <span>
        The variable history of this instance is incomplete.{" "}
        {coverage.isCurrent
          ? "Some steps were not recorded, and the replay continues with the state after them."
          : "The recording was interrupted, so the last step may not be the instance's latest state."}
      </span>
      <Button onClick={() => change({ tokens: wantsTokens ? "" : "1", replay: "1" })}>
        {wantsTokens ? "Replay the recorded steps" : "Replay all tokens, without variables"}
      </Button>
    </div>
  );
}

/** A URL parameter that the page changes often. Once the replay is closed, it is no longer written. */
function useDelayedParameter(name: string): [string, (value: string) => void] {
  const inUrl = usePlace().query.get(name) ?? "";
  const [pending, setPending] = useState<string>();
  useEffect(() => {
    if (pending === undefined) return;
    const timer = setTimeout(() => {
      if (here().query.has("replay")) change({ [name]: pending });
      setPending(undefined);
    }, URL_DELAY_MS);
    return () => clearTimeout(timer);
  }, [name, pending]);
  return [pending ?? inUrl, setPending];
}

interface PlayerProps {
  steps: readonly Step[];
  page: InstancePage;
  hasVariables: boolean;
}

function Player({ steps, page, hasVariables }: PlayerProps) {
  const process = page.instance.processDefinitionId;
  const frames = useMemo(() => framesOf(steps), [steps]);
  const scopeIds = useMemo(
    () =>
      new Map(
        steps.flatMap((it) =>
          it.elementInstanceKey && it.elementId ? [[it.elementInstanceKey, it.elementId]] : [],
        ),
      ),
    [steps],
  );
  const [number, setNumber] = useDelayedParameter("replay");
  const [text, setText] = useDelayedParameter("find");
  // Anything but a number, such as `last`, follows the end.
  const at = Math.max(0, Math.min(frames.length, Math.trunc(Number(number)) || frames.length) - 1);
  const frame = frames[at];
  const { data: model, error } = useModel(frame?.first.processDefinitionKey, process);
  const state = useMemo(() => stateAt(steps, frames, at, model), [steps, frames, at, model]);
  const top = useRef<HTMLDivElement>(null);
  if (!frame) return <Nothing>This instance has no steps in the history.</Nothing>;
  const move = (to: number) => setNumber(String(to + 1));
  const toElement = (id: string | undefined) => {
    const visits = frames.flatMap((it, index) => (id && elementOf(it) === id ? [index] : []));
    const next = visits.find((it) => it > at) ?? visits[0];
    if (next !== undefined) move(next);
  };
  const onFind = (wanted: string) => {
    setText(wanted);
    document.getElementById("replay-changes")?.scrollIntoView({ block: "nearest" });
  };
  const onMove = (to: number) => {
    move(to);
    top.current?.scrollIntoView({ block: "nearest" });
  };
  const shared = { frames, at, model, scopeIds, onFind, onMove };
  return (
    <>
      <Failed error={error} />
      <div class="sheet replay" ref={top}>
        {model && (
          <Diagram
            xml={model.xml}
            process={process}
            label="Diagram as of this step; the text below has the same content"
            resizable="instance"
            badges={state.badges}
            taken={state.taken}
            selected={elementOf(frame)}
            onSelect={toElement}
          />
        )}
        <Slider at={at} length={frames.length} title={titleOf(frame, model)} onMove={move} />
      </div>
      {frame.subject?.elementInstanceKey && (
        <ElementWarnings page={page} of={frame.subject.elementInstanceKey} />
      )}
      <div class="columns">
        <FramePanel {...shared} frame={frame} state={state} process={process} />
        {hasVariables && <VariablesPanel {...shared} state={state} />}
      </div>
      {hasVariables && <ChangesPanel {...shared} text={text} />}
    </>
  );
}

interface SliderProps {
  at: number;
  length: number;
  title: string;
  onMove: (at: number) => void;
}

function Slider({ at, length, title, onMove }: SliderProps) {
  const [isPlaying, setIsPlaying] = useState(false);
  const isLast = at >= length - 1;
  useEffect(() => {
    if (isLast) setIsPlaying(false);
    if (!isPlaying || isLast) return;
    const timer = setTimeout(() => onMove(at + 1), PLAY_MS);
    return () => clearTimeout(timer);
  }, [isPlaying, isLast, at]);
  const play = () => {
    if (isLast) onMove(0);
    setIsPlaying(!isPlaying);
  };
  return (
    <div class="row padded slider">
      <Button onClick={play}>{isPlaying ? "Pause" : "Play"}</Button>
      <Button aria-label="Previous step" onClick={() => onMove(Math.max(0, at - 1))}>
        ‹
      </Button>
      <Button aria-label="Next step" onClick={() => onMove(Math.min(length - 1, at + 1))}>
        ›
      </Button>
      <input
        type="range"
        aria-label="Step"
        aria-valuetext={`${at + 1} of ${length}: ${title}`}
        min={1}
        max={length}
        value={at + 1}
        onInput={(event) => onMove(event.currentTarget.valueAsNumber - 1)}
      />
      <span class="position">
        Step {count(at + 1)} of {count(length)}
      </span>
    </div>
  );
}
