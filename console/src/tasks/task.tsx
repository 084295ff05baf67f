/** One user task: its header, the work on it, and its diagram. */

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { PageLink } from "../access/link.tsx";
import { TenantLabel } from "../access/tenants.tsx";
import { go } from "../address.ts";
import { useModel } from "../api/ask.ts";
import { Diagram } from "../diagram/diagram.tsx";
import { Failed, Loading, Pairs, Time } from "../parts/small.tsx";
import { State } from "../parts/state.tsx";
import { PersonName, PersonNames } from "../people/name.tsx";
import { namesOf, type Task } from "./ask.ts";
import type { Drafts } from "./drafts.ts";
import { DEFAULT_PRIORITY } from "./filter.ts";
import { useTask } from "./use-task.ts";
import { Work } from "./work.tsx";

interface Props {
  task: string;
  isJob: boolean;
  me: string;
  drafts: Drafts;
  /** The address of the list. */
  back: string;
  /** The user is done with this task. */
  onLeave: (notice: string) => unknown;
  onNotice: (notice: string) => void;
}

const MISSING = new Error("This task does not exist, or you may not see it.");

export function OneTask({ task, isJob, me, drafts, back, onLeave, onNotice }: Props) {
  const { page, error, isGone, reload } = useTask(task, isJob);
  const heading = useRef<HTMLHeadingElement>(null);
  const focusHeading = () => heading.current?.focus();
  /** Discarding a draft remounts the form. */
  const [attempt, setAttempt] = useState(0);
  const isLoaded = page !== undefined || error !== null;
  // The user may have gone on to another control while the task loaded.
  useLayoutEffect(() => {
    if (isLoaded && document.activeElement === document.body) focusHeading();
  }, [isLoaded]);
  const onKeyDown = (event: KeyboardEvent) => {
    const { key, target, defaultPrevented, isComposing } = event;
    if (key !== "Escape" || defaultPrevented || isComposing) return;
    if (!(target instanceof Element) || target.closest("dialog")) return;
    if (target.closest(".form, .json-editor")) focusHeading();
    else go(back);
  };
  const shown = page?.task;
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: it only receives the keys of its controls.
    <section class="sheet work" onKeyDown={onKeyDown}>
      {/* The links precede the heading, so that one Tab leads from it to the form. */}
      <header class="row">
        <div class="row task-links">
          <a class="task-back" href={back} aria-keyshortcuts="Escape">
            ← Back to the list
          </a>
          {shown && <Instance task={shown} />}
        </div>
        <h2 id="task-name" ref={heading} tabIndex={-1}>
          {shown ? namesOf(shown).name : `Task ${task}`}
        </h2>
        {shown && shown.state !== "CREATED" && <State state={shown.state} />}
        {shown && <Facts task={shown} />}
      </header>
      {page ? (
        <Work
          key={`${attempt} ${me}`}
          page={page}
          isGone={isGone}
          me={me}
          drafts={drafts}
          onLeave={onLeave}
          onChange={reload}
          onAction={(notice) => {
            onNotice(notice);
            focusHeading();
          }}
          onRestart={() => setAttempt(attempt + 1)}
        >
          <TaskDiagram task={page.task} />
        </Work>
      ) : (
        <div class="padded">
          {error ? <Failed error={isGone ? MISSING : error} /> : <Loading />}
        </div>
      )}
    </section>
  );
}

function Instance({ task }: { task: Task }) {
  const { instance } = namesOf(task);
  return (
    <>
      {useAccess().canProcess("READ_PROCESS_INSTANCE", task.processDefinitionId) ? (
        <PageLink to={["instances", task.processInstanceKey]} query={{ element: task.elementId }}>
          {instance}
        </PageLink>
      ) : (
        <span>{instance}</span>
      )}
      <TenantLabel of={task} />
    </>
  );
}

/** Folded, and loaded when it is opened. */
function TaskDiagram({ task }: { task: Task }) {
  const { processDefinitionKey: key, processDefinitionId: process, elementId } = task;
  const [isOpen, setIsOpen] = useState(false);
  const model = useModel(isOpen ? key : undefined, process);
  if (!useAccess().canProcess("READ_PROCESS_DEFINITION", process)) return null;
  return (
    <details class="task-diagram" onToggle={(event) => setIsOpen(event.currentTarget.open)}>
      <summary>Process diagram</summary>
      <Failed error={model.error} />
      {model.isLoading && <Loading />}
      {isOpen && model.data && (
        <Diagram
          label="Diagram, with the task highlighted"
          xml={model.data.xml}
          process={process}
          selected={elementId}
        />
      )}
    </details>
  );
}

function Facts({ task }: { task: Task }) {
  const time = (at: string | null) => at && <Time at={at} />;
  const person = (username: string | null | undefined) =>
    username && <PersonName username={username} />;
  const facts = {
    Priority: task.priority !== DEFAULT_PRIORITY && String(task.priority),
    Created: time(task.creationDate),
    Due: time(task.dueDate),
    "Follow-up": time(task.followUpDate),
    Completed: task.state === "COMPLETED" && time(task.completionDate),
    "Completed by": person(task.completedBy),
    Assignee: task.completionDate !== null && person(task.assignee),
    "Candidate groups": task.candidateGroups.join(", "),
    "Candidate users": task.candidateUsers.length > 0 && (
      <PersonNames usernames={task.candidateUsers} />
    ),
  };
  const known = Object.entries(facts).filter(([, value]) => value);
  return <Pairs class="task-facts" termClass="quiet" of={known} />;
}
