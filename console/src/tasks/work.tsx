/** The work on a task: its form or variables, its draft, and the buttons to assign and complete it. */

import { useMutation, useQueryClient } from "@tanstack/preact-query";
import { useEffect, useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { SaveError } from "../conflicts/notice.tsx";
import { type Resolution, replacements, type Values } from "../conflicts/resolver.ts";
import { children, object, objectFault, pretty } from "../json.ts";
import { Icon } from "../parts/icon.tsx";
import { JsonEditor } from "../parts/json-editor.tsx";
import {
  claim,
  complete,
  namesOf,
  readVariables,
  type Task,
  type TaskPage,
  unassign,
} from "./ask.ts";
import { AssignDialog } from "./assign.tsx";
import { changedVariables } from "./changes.ts";
import { DraftNotice, DraftStatus, useDraft } from "./draft.tsx";
import type { Drafts } from "./drafts.ts";
import { type FormHandle, FormView } from "./form.tsx";
import { readJobVariables } from "./jobs.ts";
import { useInboxKeys } from "./keyboard.ts";
import { canComplete } from "./next.ts";

interface Props {
  page: TaskPage;
  me: string;
  drafts: Drafts;
  /** The user is done with this task. */
  onLeave: (notice: string) => unknown;
  /** The task has to be read again. */
  onChange: () => Promise<unknown>;
  /** An action succeeded whose button may be gone now. */
  onAction: (notice: string) => void;
  onRestart: () => void;
}

const valuesOf = (variables: TaskPage["variables"]): Values =>
  new Map(variables.map((it) => [it.name, it.value]));

const isOpen = (task: Task): boolean =>
  task.completionDate === null && !["CANCELED", "CANCELING", "FAILED"].includes(task.state);

export function Work({ page, me, drafts, onLeave, onChange, onAction, onRestart }: Props) {
  const { task, form, variables } = page;
  const client = useQueryClient();
  const access = useAccess();
  const key = task.userTaskKey;
  const { name } = namesOf(task);
  const handle = useRef<FormHandle>(undefined);
  const isOthers = !task.isJob && task.assignee !== null && task.assignee !== me;
  const isEditable = isOpen(task) && canComplete(task, access);
  const draft = useDraft(drafts, task, valuesOf(variables));
  const [text, setText] = useState(draft.restored?.text ?? "");
  const wrong = text.trim() === "" ? undefined : objectFault(text);

  const changed = () => {
    client.invalidateQueries({ queryKey: ["changing"] });
    return onChange();
  };
  const own = useMutation({
    mutationFn: async () => {
      await (task.assignee === null ? claim(key, me) : unassign(task));
      return `${task.assignee === null ? "Claimed" : "Unassigned"} "${name}".`;
    },
    onMutate: (): void => finish.reset(),
    onSuccess: onAction,
    onSettled: changed,
  });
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
      ? replacements({ opened: draft.opened, mine, current: await readCurrent() }, resolution)
      : mine;
  };
  const mutationKey = ["complete", key];
  const finish = useMutation({
    mutationKey,
    mutationFn: async (resolution: Resolution | undefined) => {
      const edited = await edits(resolution);
      if (edited === undefined) return;
      // Without a login the server knows no user, so only a claim can record the name.
      const claims = !access.session.user && me !== "" && !task.isJob && task.assignee === null;
      if (claims) await claim(key, me);
      await complete(claims ? { ...task, assignee: me } : task, object(edited));
      draft.discard();
      await onLeave(`Completed "${name}".`);
    },
    onMutate: (): void => own.reset(),
    onError: () => void onChange(),
  });
  const isBlocked = wrong !== undefined || isOthers;
  const submit = (resolution?: Resolution) => {
    // The second click of a double click can come before `isPending` is rendered.
    if (isEditable && !isBlocked && client.isMutating({ mutationKey }) === 0) {
      finish.mutate(resolution);
    }
  };

  const error = own.error ?? finish.error;
  const errors = useRef<HTMLDivElement>(null);
  useEffect(() => errors.current?.focus(), [error]);
  const button = useRef<HTMLButtonElement>(null);
  useSubmitKey(() => {
    // A date or time is committed when its input loses the focus.
    button.current?.focus();
    submit();
  });

  return (
    <div class="padded stack">
      {isEditable && <DraftNotice draft={draft} />}
      {task.completionDate !== null && !task.hasVariableSnapshot ? (
        <Unrecorded variables={variables} />
      ) : form ? (
        <FormView
          key={task.completionDate}
          schema={form}
          tenant={access.tenantOf(task)}
          variables={object(isOpen(task) ? draft.opened : valuesOf(variables))}
          handle={handle}
          isReadOnly={!isEditable}
          restored={isOpen(task) ? draft.restored?.form : undefined}
          onEdit={draft.saveForm}
          onSubmit={submit}
        />
      ) : (
        <>
          {task.externalFormReference && <ExternalForm reference={task.externalFormReference} />}
          <VariableList variables={variables} />
          {isEditable && (
            <div class="field">
              Variables to set, a JSON object; may be empty
              <JsonEditor
                label="Variables to set"
                value={text}
                onInput={(typed) => {
                  setText(typed);
                  draft.saveText(typed);
                }}
              />
            </div>
          )}
          {wrong && <p class="warned">{wrong}</p>}
        </>
      )}
      {error && (
        <div ref={errors} tabIndex={-1}>
          <SaveError error={error} action="Complete" onResolve={submit} />
        </div>
      )}
      {isOpen(task) && (
        <footer class="stack">
          <div class="row task-actions">
            {isEditable && (
              <button
                type="button"
                class="main"
                ref={button}
                disabled={isBlocked}
                aria-disabled={finish.isPending}
                aria-keyshortcuts="Control+Enter Meta+Enter"
                title="Ctrl+Enter"
                onClick={() => submit()}
              >
                <Icon name="done" /> Complete and next
              </button>
            )}
            <Assignment
              task={task}
              me={me}
              onToggle={() => own.isPending || own.mutate()}
              onFailed={changed}
              onAssigned={async (assignee) => {
                const notice = `Assigned "${name}" to ${assignee}.`;
                if (!access.canTask("READ", { ...task, assignee })) return onLeave(notice);
                await changed();
                return onAction(notice);
              }}
            />
          </div>
          <DraftStatus
            draft={draft}
            onDiscard={async () => {
              draft.discard();
              await onChange();
              onRestart();
              onAction("Discarded the draft.");
            }}
          />
        </footer>
      )}
    </div>
  );
}

/** Ctrl+Enter or Cmd+Enter inside the task. It is captured, because the editors have uses of their own for it. */
function useSubmitKey(submit: () => void): void {
  const latest = useRef(submit);
  latest.current = submit;
  useEffect(() => {
    const pressed = (event: KeyboardEvent) => {
      const { key, ctrlKey, metaKey, target } = event;
      if (key !== "Enter" || !(ctrlKey || metaKey) || !(target instanceof Element)) return;
      if (!target.closest(".work") || target.closest("dialog, a")) return;
      event.preventDefault();
      event.stopPropagation();
      // A key that is held down must not complete the next task too.
      if (!event.repeat) latest.current();
    };
    addEventListener("keydown", pressed, true);
    return () => removeEventListener("keydown", pressed, true);
  }, []);
}

interface AssignmentProps {
  task: Task;
  me: string;
  /** Claims the task, or unassigns it. */
  onToggle: () => void;
  onAssigned: (assignee: string) => void;
  onFailed: () => void;
}

function Assignment({ task, me, onToggle, onAssigned, onFailed }: AssignmentProps) {
  const access = useAccess();
  const [isAssigning, setIsAssigning] = useState(false);
  const isFree = task.assignee === null;
  const canAssign = !task.isJob && access.canTask("UPDATE", task);
  const canToggle = isFree ? !task.isJob && access.canTask("CLAIM", task) : canAssign;
  useInboxKeys({
    ...(canToggle && isFree && me !== "" && { c: onToggle }),
    ...(canAssign && { a: () => setIsAssigning(true) }),
  });
  return (
    <>
      {canToggle && (
        <button
          type="button"
          disabled={isFree && me === ""}
          aria-keyshortcuts={isFree ? "c" : undefined}
          title={isFree && me === "" ? 'Enter your name under "I am"' : undefined}
          onClick={onToggle}
        >
          {isFree ? "Claim" : "Unassign"}
        </button>
      )}
      {canAssign && (
        <button type="button" aria-keyshortcuts="a" onClick={() => setIsAssigning(true)}>
          {isFree ? "Assign to…" : "Reassign to…"}
        </button>
      )}
      <span class="quiet">
        {isFree ? "Unassigned" : `Assigned to ${task.assignee}`}
        {task.isJob && ". A job-based user task cannot be claimed or reassigned."}
        {canAssign && !isFree && task.assignee !== me && ". Unassign it to work on it."}
      </span>
      {isAssigning && (
        <AssignDialog
          task={task}
          onAssigned={(assignee) => {
            setIsAssigning(false);
            onAssigned(assignee);
          }}
          onFailed={onFailed}
          onClose={() => setIsAssigning(false)}
        />
      )}
    </>
  );
}

function Unrecorded({ variables }: Pick<TaskPage, "variables">) {
  return (
    <>
      <p class="told warned">The values that this task ended with were not recorded.</p>
      {variables.length > 0 && (
        <details>
          <summary>Current variables, which may have changed since</summary>
          <VariableList variables={variables} />
        </details>
      )}
    </>
  );
}

function VariableList({ variables }: Pick<TaskPage, "variables">) {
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
