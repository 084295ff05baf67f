/** The dialog that assigns a task to another user. */
import { useMutation, useQuery } from "@tanstack/preact-query";
import { useId, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { TenantLabel } from "../access/tenants.tsx";
import { post } from "../api/client.ts";
import type { User } from "../api/schema.ts";
import type { Found } from "../api/types.ts";
import { Dialog, DialogFooter } from "../parts/dialog.tsx";
import { Failed } from "../parts/small.tsx";
import { escaped } from "../search/condition.ts";
import { assign, namesOf, type Task } from "./ask.ts";
import { plainError } from "./status.ts";

/** Typing narrows the suggestions, and any name can be entered. */
const SUGGESTIONS_MAX = 20;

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
  const list = useId();
  const [typed, setTyped] = useState("");
  const name = typed.trim();
  const hasUsers = access.session.authentication === "basic";
  const users = useQuery({
    queryKey: ["user-suggestions", name],
    queryFn: ({ signal }) => {
      const filter = { username: { $like: `${escaped(name)}*` } };
      const search = { filter, sort: [{ field: "username" }], page: { limit: SUGGESTIONS_MAX } };
      return post<Found<User>>("/v2/users/search", search, signal);
    },
    enabled: hasUsers && access.canAny("USER:READ"),
  }).data?.items;
  const names = new Set([...task.candidateUsers, ...(users ?? []).map((it) => it.username)]);
  const isUnknown = name !== "" && users && access.can("USER:READ") && !names.has(name);
  const save = useMutation({
    mutationFn: (assignee: string) => assign(task, assignee),
    onSuccess: (_, assignee) => onAssigned(assignee),
    onError: () => {
      setOpened(undefined);
      return onFailed();
    },
  });
  return (
    <Dialog title="Assign task" onClose={onClose}>
      <form
        class="stack"
        onSubmit={(event) => {
          event.preventDefault();
          if (!save.isPending) save.mutate(name);
        }}
      >
        <p>
          <b>{namesOf(task).name}</b> of {task.processName || task.processDefinitionId}{" "}
          <TenantLabel of={task} />
        </p>
        <p class="quiet">
          {task.assignee === null ? "Nobody has it now." : `${task.assignee} has it now.`} Your
          draft is not passed on.
        </p>
        <label class="field">
          New assignee
          <input
            autofocus
            required
            autocapitalize="off"
            autocomplete="off"
            list={list}
            value={typed}
            onInput={(event) => setTyped(event.currentTarget.value)}
          />
        </label>
        <datalist id={list}>
          {[...names].map((it) => (
            <option key={it} value={it} />
          ))}
        </datalist>
        <p class="warned" role="status">
          {isUnknown && `There is no user "${name}".`}
        </p>
        <Failed error={plainError(save.error)} />
        <DialogFooter onCancel={onClose}>
          <button type="submit" class="main" aria-disabled={save.isPending}>
            Assign
          </button>
        </DialogFooter>
      </form>
    </Dialog>
  );
}
