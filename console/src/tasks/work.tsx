/** The work on a task: its form or variables, its draft, and the buttons to assign and complete it. */

import { useMutation, useQueryClient } from "@tanstack/preact-query";
import { useEffect, useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { SaveError } from "../conflicts/notice.tsx";
import { ChangedError, type Resolution, replacements, type Values } from "../conflicts/resolver.ts";
import { children, isSameJson, object, objectFault, pretty } from "../json.ts";
import { Icon } from "../parts/icon.tsx";
import { JsonEditor } from "../parts/json-editor.tsx";
import { Button, Pairs } from "../parts/small.tsx";
import {
  claim,
  complete,
  namesOf,
  readVariables,
  type Task,
  type TaskPage,
  unassign,
} from "./ask.ts";
import { Assignment } from "./assignment.tsx";
import { changedVariables } from "./changes.ts";
import { type Completion, completeUnchanged } from "./completion.ts";
import { DraftNotice, DraftStatus, useDraft } from "./draft.tsx";
import type { Drafts } from "./drafts.ts";
import { type FormHandle, FormView } from "./form.tsx";
import { Instructions } from "./instructions.tsx";
import { readJobVariables } from "./jobs.ts";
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

type Edits = Pick<Completion, "displayed" | "prepare">;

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
  const ofForm = async (resolution: Resolution | undefined): Promise<Edits | undefined> => {
    const view = handle.current;
    const filled = await view?.submit();
    if (!view || !filled) return undefined;
    const prepare = (current: Values) => {
      const { stored, changes } = view.refresh(object(current));
      if (changes.length === 0) return changedVariables(filled, current, resolution);
      draft.rebase(children(stored));
      throw new ChangedError(changes);
    };
    return { displayed: view.displayed, prepare };
  };
  const ofText = (resolution: Resolution | undefined): Edits => {
    const [shown, mine] = [valuesOf(variables), children(text)];
    const prepare = (current: Values) => {
      const changes = [...shown]
        .map(([name, opened]) => ({ name, opened, current: current.get(name) }))
        .filter((it) => !mine.has(it.name) && !isSameJson(it.opened, it.current));
      if (changes.length > 0) throw new ChangedError(changes);
      return replacements({ opened: draft.opened, mine, current }, resolution);
    };
    return { displayed: [...shown.keys()], prepare };
  };
  const mutationKey = ["complete", key];
  const finish = useMutation({
    mutationKey,
    mutationFn: async (resolution: Resolution | undefined) => {
      const edits = form ? await ofForm(resolution) : ofText(resolution);
      if (edits === undefined) return;
      let { assignee } = task;
      const send = async (written: string, expected: string | undefined) => {
        // Without a login the server knows no user, so only a claim can record the name.
        if (!access.session.user && me !== "" && !task.isJob && assignee === null) {
          await claim(key, me);
          assignee = me;
        }
        await complete({ ...task, assignee }, written, expected);
      };
      await completeUnchanged({ ...edits, read: readCurrent, send });
      draft.discard();
      await onLeave(`Completed "${name}".`);
    },
    onMutate: (): void => own.reset(),
    // The page shows the current variables before another attempt compares them.
    onError: onChange,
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
    button.current?.focus();
    submit();
  });

  return (
    <div class="padded stack">
      <Instructions task={task} />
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
              <Button
                class="main"
                ref={button}
                disabled={isBlocked}
                aria-disabled={finish.isPending}
                aria-keyshortcuts="Control+Enter Meta+Enter"
                title="Ctrl+Enter"
                onClick={() => submit()}
              >
                <Icon name="done" /> Complete and next
              </Button>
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
    <Pairs of={variables.map((it) => [it.name, <pre key={it.name}>{pretty(it.value)}</pre>])} />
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
