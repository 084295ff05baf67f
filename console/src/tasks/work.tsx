/** The work on a task: its form or variables, its draft, and the buttons to assign and complete it. */

import { useMutation, useQueryClient } from "@tanstack/preact-query";
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { SaveError, type Wording } from "../conflicts/notice.tsx";
import {
  ChangedError,
  ConflictError,
  type Resolution,
  type Values,
} from "../conflicts/resolver.ts";
import { object, objectFault } from "../json.ts";
import { Icon } from "../parts/icon.tsx";
import { JsonEditor } from "../parts/json-editor.tsx";
import { Button } from "../parts/small.tsx";
import { cachedLabelText, useLabelText } from "../people/directory.ts";
import { claim, complete, namesOf, readVariables, type TaskPage, unassign } from "./ask.ts";
import { Assignment } from "./assignment.tsx";
import { completeUnchanged } from "./completion.ts";
import { DraftNotice, DraftStatus, useDraft } from "./draft.tsx";
import type { Drafts } from "./drafts.ts";
import { formEdits, textEdits } from "./edits.ts";
import { type FormHandle, FormView } from "./form.tsx";
import { Instructions } from "./instructions.tsx";
import { readJobVariables } from "./jobs.ts";
import { useSubmitKey } from "./keyboard.ts";
import { canComplete } from "./next.ts";
import { isOpen, obstacle, plainError } from "./status.ts";
import { ExternalForm, Unrecorded, VariableList } from "./variables.tsx";

interface Props {
  page: TaskPage;
  /** The task can no longer be read, so `page` is out of date. */
  isGone: boolean;
  me: string;
  drafts: Drafts;
  /** The user is done with this task. */
  onLeave: (notice: string) => unknown;
  /** The task has to be read again. */
  onChange: () => Promise<unknown>;
  /** An action succeeded whose button may be gone now. */
  onAction: (notice: string) => void;
  onRestart: () => void;
  /** Between the form and the buttons. */
  children: ComponentChildren;
}

const GONE = "This task is no longer available to you. It may have been reassigned or removed.";

const valuesOf = (variables: TaskPage["variables"]): Values =>
  new Map(variables.map((it) => [it.name, it.value]));

export function Work(props: Props) {
  const { page, isGone, me, drafts, onLeave, onChange, onAction, onRestart, children } = props;
  const { task, form, variables } = page;
  const client = useQueryClient();
  const access = useAccess();
  const key = task.userTaskKey;
  const { name } = namesOf(task);
  const handle = useRef<FormHandle>(undefined);
  const [wording, setWording] = useState<Wording>();
  const isActive = isOpen(task) && !isGone;
  const [wasActive] = useState(isActive);
  const isEditable = isActive && canComplete(task, access);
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
  const read = async () =>
    valuesOf(await (task.isJob ? readJobVariables(task) : readVariables(key)));
  const mutationKey = ["complete", key];
  const finish = useMutation({
    mutationKey,
    mutationFn: async (resolution: Resolution | undefined) => {
      const edits = form
        ? await formEdits(handle.current, draft, resolution)
        : textEdits(text, valuesOf(variables), draft, resolution);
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
      await completeUnchanged({ ...edits, read, send });
      draft.discard();
      await onLeave(`Completed "${name}".`);
    },
    onMutate: (): void => own.reset(),
    // The page shows the current state and variables before another attempt compares them.
    onError: onChange,
  });
  const person = useLabelText(task.completedBy ?? task.assignee);
  const hindrance = isGone ? GONE : obstacle(task, me, person);
  const isBlocked = wrong !== undefined || hindrance !== undefined;
  const submit = (resolution?: Resolution) => {
    // The second click of a double click can come before `isPending` is rendered.
    if (isEditable && !isBlocked && client.isMutating({ mutationKey }) === 0) {
      finish.mutate(resolution);
    }
  };

  const error = own.error ?? finish.error;
  // There is nothing to choose while the task cannot be completed.
  const isMoot =
    hindrance !== undefined && (error instanceof ConflictError || error instanceof ChangedError);
  const showsError = error !== null && isActive && !isMoot;
  const errors = useRef<HTMLDivElement>(null);
  const status = useRef<HTMLParagraphElement>(null);
  useEffect(() => {
    if (error) (errors.current ?? status.current)?.focus();
  }, [error]);
  // The button or field that had the focus may have gone with the task.
  useEffect(() => {
    if (wasActive && !isActive && document.activeElement === document.body) status.current?.focus();
  }, [isActive]);
  const button = useRef<HTMLButtonElement>(null);
  useSubmitKey(() => {
    button.current?.focus();
    submit();
  });

  // Input stays on the page after the task has ended, until the user discards it.
  const showsResult = task.completionDate !== null && !draft.exists;
  const hasFooter = wasActive || isActive || draft.exists || task.state !== "COMPLETED";
  const sentence = finish.isPending ? undefined : hindrance;
  const isDraftUrgent = !isActive || draft.failure !== undefined;
  const draftStatus = (
    <DraftStatus
      draft={draft}
      onDiscard={async () => {
        draft.discard();
        await onChange();
        onRestart();
        onAction("Discarded the draft.");
      }}
    />
  );
  return (
    <>
      <div class="padded stack task-body">
        <Instructions task={task} />
        {isEditable && <DraftNotice draft={draft} wording={wording} />}
        {showsResult && !task.hasVariableSnapshot ? (
          <Unrecorded variables={variables} />
        ) : form ? (
          <FormView
            key={showsResult}
            schema={form}
            tenant={access.tenantOf(task)}
            variables={object(showsResult ? valuesOf(variables) : draft.opened)}
            handle={handle}
            isReadOnly={!isEditable}
            restored={showsResult ? undefined : draft.restored?.form}
            onEdit={draft.saveForm}
            onReady={setWording}
            onSubmit={submit}
          />
        ) : (
          <>
            {task.externalFormReference && <ExternalForm reference={task.externalFormReference} />}
            <VariableList variables={variables} />
            {(isEditable || draft.exists) && (
              <div class="field">
                {isEditable ? "Variables to set, a JSON object; may be empty" : "Your input"}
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
            {isEditable && wrong && <p class="warned">{wrong}</p>}
          </>
        )}
        {showsError && (
          <div ref={errors} tabIndex={-1}>
            <SaveError
              error={plainError(error)}
              wording={wording}
              action="Complete"
              onResolve={submit}
            />
          </div>
        )}
        {!isDraftUrgent && draftStatus}
        {children}
      </div>
      {hasFooter && (
        <footer class="stack task-footer">
          <p
            ref={status}
            role="status"
            tabIndex={-1}
            class={sentence ? "told warned" : "no-notice"}
          >
            {sentence}
            {sentence &&
              draft.exists &&
              (isActive
                ? " Your input is kept."
                : " Your input is still shown, so you can copy it.")}
          </p>
          <div class="row task-actions">
            {isEditable && (
              <Button
                class="main"
                ref={button}
                disabled={isBlocked && !finish.isPending}
                aria-disabled={finish.isPending}
                aria-keyshortcuts="Control+Enter Meta+Enter"
                title="Ctrl+Enter"
                onClick={() => submit()}
              >
                <Icon name="done" /> Complete and next
              </Button>
            )}
            {isActive && (
              <Assignment
                task={task}
                me={me}
                onToggle={() => own.isPending || own.mutate()}
                onFailed={changed}
                onAssigned={async (assignee) => {
                  const notice = `Assigned "${name}" to ${cachedLabelText(client, assignee)}.`;
                  if (!access.canTask("READ", { ...task, assignee })) return onLeave(notice);
                  await changed();
                  return onAction(notice);
                }}
              />
            )}
            {isDraftUrgent && draftStatus}
            {/* At the far end, so that a click that was meant for Complete does not hit it. */}
            {!isActive && (
              <Button class="end" onClick={() => onLeave("")}>
                Next task
              </Button>
            )}
          </div>
        </footer>
      )}
    </>
  );
}
