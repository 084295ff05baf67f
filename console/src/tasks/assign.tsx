/** The dialog that assigns a task to another user. */
import { useMutation, useQueryClient } from "@tanstack/preact-query";
import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { TenantLabel } from "../access/tenants.tsx";
import { Dialog, DialogFooter } from "../parts/dialog.tsx";
import { Failed } from "../parts/small.tsx";
import { NameConfirmation } from "../people/confirmation.tsx";
import { cachePerson, searchPeople } from "../people/directory.ts";
import { PersonName } from "../people/name.tsx";
import { PersonPicker } from "../people/picker.tsx";
import {
  NO_PERSON,
  namesOthers,
  onlyMatch,
  type PersonInput,
  UnresolvedName,
} from "../people/resolve.ts";
import { assign, namesOf, type Task } from "./ask.ts";
import { plainError } from "./status.ts";

interface Props {
  task: Task;
  onAssigned: (assignee: string) => void;
  /** The task has to be read again. */
  onFailed: () => void;
  onClose: () => void;
}

export function AssignDialog({ task: live, onAssigned, onFailed, onClose }: Props) {
  // A change of the assignee while the dialog is open has to fail the first attempt.
  const [opened, setOpened] = useState<Task | undefined>(live);
  const task = opened ?? live;
  const access = useAccess();
  const client = useQueryClient();
  const tenantId = access.tenantOf(task);
  const [entered, setEntered] = useState(NO_PERSON);
  const usernameOf = async (input: PersonInput) => {
    if (input.isChosen) return input.text;
    const text = input.text.trim();
    if (text === "") throw new Error("Enter a name.");
    if (access.session.authentication === "none") return text;
    const found = await searchPeople({ text, tenantId });
    const person = onlyMatch(text, found);
    if (!person) throw new UnresolvedName(text, namesOthers(text, found));
    cachePerson(client, person);
    return person.username;
  };
  const save = useMutation({
    mutationFn: async (input: PersonInput) => {
      const assignee = await usernameOf(input);
      await assign(task, assignee);
      return assignee;
    },
    onSuccess: (assignee) => onAssigned(assignee),
    onError: (error) => {
      if (error instanceof UnresolvedName) return;
      setOpened(undefined);
      return onFailed();
    },
  });
  const unresolved = save.error instanceof UnresolvedName ? save.error : undefined;
  return (
    <Dialog title="Assign task" onClose={onClose}>
      <form
        class="stack"
        onSubmit={(event) => {
          event.preventDefault();
          if (!save.isPending) save.mutate(entered);
        }}
      >
        <p>
          <b>{namesOf(task).name}</b> of {task.processName || task.processDefinitionId}{" "}
          <TenantLabel of={task} />
        </p>
        <p class="quiet">
          {task.assignee === null ? (
            "Nobody has it now."
          ) : (
            <>
              <PersonName username={task.assignee} isPlain /> has it now.
            </>
          )}{" "}
          Your draft is not passed on.
        </p>
        <PersonPicker
          label="New assignee"
          autofocus
          required
          tenantId={tenantId}
          candidates={task.candidateUsers}
          value={entered}
          onChange={(input) => {
            setEntered(input);
            if (unresolved) save.reset();
          }}
        />
        {unresolved ? (
          <NameConfirmation
            name={unresolved}
            tenantId={tenantId}
            action="Assign anyway"
            onConfirm={() => save.mutate({ text: unresolved.text, isChosen: true })}
          />
        ) : (
          <Failed error={plainError(save.error)} />
        )}
        <DialogFooter onCancel={onClose}>
          <button type="submit" class="main" aria-disabled={save.isPending}>
            Assign
          </button>
        </DialogFooter>
      </form>
    </Dialog>
  );
}
