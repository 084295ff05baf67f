/** One user task: its form or variables, and the buttons to claim and complete it. */

import { useMutation, useQueryClient } from "@tanstack/preact-query";
import { useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { PageLink } from "../access/link.tsx";
import { TenantLabel } from "../access/tenants.tsx";
import { useModel } from "../api/ask.ts";
import { SaveError } from "../conflicts/notice.tsx";
import { type Resolution, replacements, type Values } from "../conflicts/resolver.ts";
import { Diagram } from "../diagram/diagram.tsx";
import { children, object, objectFault, pretty } from "../json.ts";
import { Icon } from "../parts/icon.tsx";
import { JsonEditor } from "../parts/json-editor.tsx";
import { Failed, Loading, Time } from "../parts/small.tsx";
import { State } from "../parts/state.tsx";
import {
  claim,
  complete,
  type TaskPage as Page,
  readTask,
  readVariables,
  type Task,
  unassign,
  useTask,
} from "./ask.ts";
import { changedVariables } from "./changes.ts";
import { type FormHandle, FormView } from "./form.tsx";
import { readJobTask, readJobVariables } from "./jobs.ts";

/** A job has no names, so they come from its model. */
export function useNames(task: Task): { name: string; instance: string } {
  const elements = useModel(
    task.isJob ? task.processDefinitionKey : undefined,
    task.processDefinitionId,
  ).data?.elements;
  const nameOf = (id: string) => elements?.get(id)?.name ?? id;
  return {
    name: task.name ?? nameOf(task.elementId),
    instance: task.businessId ?? task.processName ?? nameOf(task.processDefinitionId),
  };
}

interface Props {
  task: string;
  isJob: boolean;
  me: string;
  onDone: () => void;
}

export function OneTask({ task, isJob, me, onDone }: Props) {
  const found = useTask(task, isJob ? readJobTask : readTask);
  if (!found.data)
    return (
      <section class="sheet padded">
        {found.error ? <Failed error={found.error} /> : <Loading />}
      </section>
    );
  return (
    <div class="task-panes">
      <Work page={found.data} me={me} onDone={onDone} onChange={() => found.refetch()} />
      <TaskDiagram task={found.data.task} />
    </div>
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
    "Candidate groups": task.candidateGroups.join(", "),
    "Candidate users": task.candidateUsers.join(", "),
  };
  return (
    <dl class="task-facts">
      {Object.entries(facts)
        .filter(([, value]) => value)
        .map(([name, value]) => (
          <div key={name}>
            <dt class="quiet">{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  );
}

interface WorkProps {
  page: Page;
  me: string;
  onDone: () => void;
  onChange: () => void;
}

const valuesOf = (variables: Page["variables"]): Values =>
  new Map(variables.map((it) => [it.name, it.value]));

function Work({ page: { task, form, variables }, me, onDone, onChange }: WorkProps) {
  const client = useQueryClient();
  const key = task.userTaskKey;
  const handle = useRef<FormHandle>(undefined);
  const names = useNames(task);
  const isOthers = !task.isJob && task.assignee !== null && task.assignee !== me;
  const access = useAccess();
  const canAssign =
    !task.isJob && access.canTask(task.assignee === null ? "CLAIM" : "UPDATE", task);
  const canComplete = task.isJob
    ? access.canProcess("UPDATE_PROCESS_INSTANCE", task.processDefinitionId)
    : access.canTask("COMPLETE", task);
  const [text, setText] = useState("");
  const isOpen =
    task.completionDate === null && !["CANCELED", "CANCELING", "FAILED"].includes(task.state);
  const isUnrecorded = task.completionDate !== null && !task.hasVariableSnapshot;
  const wrong = text.trim() === "" ? undefined : objectFault(text);
  const changes = () => client.invalidateQueries({ queryKey: ["changing"] });
  const own = useMutation({
    mutationFn: () => (task.assignee === null ? claim(key, me) : unassign(task)),
    onMutate: (): void => finish.reset(),
    onSettled: () => {
      changes();
      onChange();
    },
  });
  const [opened] = useState(() => valuesOf(variables));
  const readCurrent = async () =>
    valuesOf(await (task.isJob ? readJobVariables(task) : readVariables(key)));
  /** Nothing if the form has an invalid field. */
  const edits = async (resolution: Resolution | undefined) => {
    if (form) {
      const filled = await handle.current?.submit();
      return filled && changedVariables(filled, await readCurrent(), resolution);
    }
    const mine = children(text);
    return mine.size > 0
      ? replacements({ opened, mine, current: await readCurrent() }, resolution)
      : mine;
  };
  const mutationKey = ["complete", key];
  const finish = useMutation({
    mutationKey,
    mutationFn: async (resolution: Resolution | undefined) => {
      const edited = await edits(resolution);
      if (edited === undefined) return false;
      await complete(task, object(edited));
      return true;
    },
    onSuccess: (isDone) => isDone && onDone(),
    onMutate: (): void => own.reset(),
    onError: onChange,
  });
  const isBlocked = wrong !== undefined || isOthers || finish.isPending;
  const submit = (resolution?: Resolution) => {
    // The second click of a double click can come before `isPending` is rendered.
    if (!isBlocked && client.isMutating({ mutationKey }) === 0) finish.mutate(resolution);
  };
  return (
    <section class="sheet work">
      <header class="row">
        <h2>{names.name}</h2>
        <State state={task.state} />
        {access.canProcess("READ_PROCESS_INSTANCE", task.processDefinitionId) ? (
          <PageLink to={["instances", task.processInstanceKey]} query={{ element: task.elementId }}>
            {names.instance}
          </PageLink>
        ) : (
          <span>{names.instance}</span>
        )}
        <TenantLabel of={task} />
        <Facts task={task} />
      </header>
      <div class="padded stack">
        {isUnrecorded ? (
          <>
            <p class="told warned">The values that this task ended with were not recorded.</p>
            {variables.length > 0 && (
              <details>
                <summary>Current variables, which may have changed since</summary>
                <VariableList variables={variables} />
              </details>
            )}
          </>
        ) : form ? (
          <FormView
            key={task.completionDate}
            schema={form}
            tenant={access.tenantOf(task)}
            variables={object(valuesOf(variables))}
            handle={handle}
            isReadOnly={!isOpen || !canComplete}
            onSubmit={submit}
          />
        ) : (
          <>
            {task.externalFormReference && <ExternalForm reference={task.externalFormReference} />}
            <VariableList variables={variables} />
            {isOpen && canComplete && (
              <div class="field">
                Variables to set, a JSON object; may be empty
                <JsonEditor label="Variables to set" value={text} onInput={setText} />
              </div>
            )}
            {wrong && <p class="warned">{wrong}</p>}
          </>
        )}
        <SaveError error={own.error ?? finish.error} action="Complete" onResolve={submit} />
        {isOpen && (
          <footer class="row">
            <span class="quiet">
              {task.assignee ? `Assigned to ${task.assignee}` : "Unassigned"}
              {task.isJob && ". A job-based user task cannot be claimed."}
              {isOthers && canAssign && ". Unassign it to work on it."}
            </span>
            <span class="end" />
            {canAssign && (
              <button
                type="button"
                disabled={(me === "" && task.assignee === null) || own.isPending}
                title={me === "" ? "Enter your name at the top right" : ""}
                onClick={() => own.mutate()}
              >
                {task.assignee === null ? "Claim" : "Unassign"}
              </button>
            )}
            {canComplete && (
              <button type="button" class="main" disabled={isBlocked} onClick={() => submit()}>
                <Icon name="done" /> Complete and next
              </button>
            )}
          </footer>
        )}
      </div>
    </section>
  );
}

function VariableList({ variables }: Pick<Page, "variables">) {
  return (
    <dl class="pairs">
      {variables.map((it) => (
        <div key={it.name}>
          <dt>{it.name}</dt>
          <dd>
            <pre>{pretty(it.value)}</pre>
          </dd>
        </div>
      ))}
    </dl>
  );
}

/** Only addresses of the web become links. */
function ExternalForm({ reference }: { reference: string }) {
  return (
    <p>
      External form:{" "}
      {/^https?:\/\//i.test(reference) ? (
        <a href={reference} target="_blank" rel="noreferrer">
          {reference}
        </a>
      ) : (
        <code>{reference}</code>
      )}
    </p>
  );
}
