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
import { namesOf, readTask, type Task, useTask } from "./ask.ts";
import type { Drafts } from "./drafts.ts";
import { readJobTask } from "./jobs.ts";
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

export function OneTask({ task, isJob, me, drafts, back, onLeave, onNotice }: Props) {
  const found = useTask(task, isJob ? readJobTask : readTask);
  const heading = useRef<HTMLHeadingElement>(null);
  const focusHeading = () => heading.current?.focus();
  /** Discarding a draft remounts the form. */
  const [attempt, setAttempt] = useState(0);
  const isLoaded = found.data !== undefined || found.isError;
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
  const shown = found.data?.task;
  return (
    <div class="task-panes">
      {/* biome-ignore lint/a11y/noStaticElementInteractions: it only receives the keys of its controls. */}
      <section class="sheet work" onKeyDown={onKeyDown}>
        {/* The links precede the heading, so that one Tab leads from it to the form. */}
        <header class="row">
          <div class="row task-links">
            <a href={back} aria-keyshortcuts="Escape">
              ← Back to the list
            </a>
            <span class="end" />
            {shown && <Instance task={shown} />}
          </div>
          <h2 id="task-name" ref={heading} tabIndex={-1}>
            {shown ? namesOf(shown).name : `Task ${task}`}
          </h2>
          {shown && <State state={shown.state} />}
          {shown && <Facts task={shown} />}
        </header>
        {found.data ? (
          <Work
            key={`${attempt} ${me}`}
            page={found.data}
            me={me}
            drafts={drafts}
            onLeave={onLeave}
            onChange={() => found.refetch()}
            onAction={(notice) => {
              onNotice(notice);
              focusHeading();
            }}
            onRestart={() => setAttempt(attempt + 1)}
          />
        ) : (
          <div class="padded">{found.error ? <Failed error={found.error} /> : <Loading />}</div>
        )}
      </section>
      {shown && <TaskDiagram task={shown} />}
    </div>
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

function TaskDiagram({
  task: { processDefinitionKey, processDefinitionId, elementId },
}: {
  task: Task;
}) {
  const model = useModel(processDefinitionKey, processDefinitionId);
  if (!model.isEnabled) return null;
  return (
    <div class="sheet">
      <h2>{model.data?.elements.get(processDefinitionId)?.name ?? processDefinitionId}</h2>
      <Failed error={model.error} />
      {model.isLoading && <Loading />}
      {model.data && (
        <Diagram
          label="Diagram, with the task highlighted"
          xml={model.data.xml}
          process={processDefinitionId}
          selected={elementId}
        />
      )}
    </div>
  );
}

function Facts({ task }: { task: Task }) {
  const time = (at: string | null) => at && <Time at={at} />;
  const facts = {
    Priority: !task.isJob && String(task.priority),
    Created: time(task.creationDate),
    Due: time(task.dueDate),
    "Follow-up": time(task.followUpDate),
    Completed: task.state === "COMPLETED" && time(task.completionDate),
    "Completed by": task.completedBy,
    Assignee: task.completionDate !== null && task.assignee,
    "Candidate groups": task.candidateGroups.join(", "),
    "Candidate users": task.candidateUsers.join(", "),
  };
  const known = Object.entries(facts).filter(([, value]) => value);
  return <Pairs class="task-facts" termClass="quiet" of={known} />;
}
