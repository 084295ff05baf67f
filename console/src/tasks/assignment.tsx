/** The buttons that claim, unassign and reassign a task. */

import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { Button } from "../parts/small.tsx";
import { PersonName } from "../people/name.tsx";
import type { Task } from "./ask.ts";
import { AssignDialog } from "./assign.tsx";
import { useInboxKeys } from "./keyboard.ts";

interface AssignmentProps {
  task: Task;
  me: string;
  /** Claims the task, or unassigns it. */
  onToggle: () => void;
  onAssigned: (assignee: string) => void;
  onFailed: () => void;
}

export function Assignment({ task, me, onToggle, onAssigned, onFailed }: AssignmentProps) {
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
      {canToggle && isFree && (
        <Button
          disabled={me === ""}
          aria-keyshortcuts="c"
          title={me === "" ? 'Enter your name under "I am"' : undefined}
          onClick={onToggle}
        >
          Claim
        </Button>
      )}
      {canAssign && (
        <Button aria-keyshortcuts="a" onClick={() => setIsAssigning(true)}>
          {isFree ? "Assign to…" : "Reassign to…"}
        </Button>
      )}
      {/* Not in the place of Claim: a colleague's claim can arrive just before a click. */}
      {canToggle && !isFree && <Button onClick={onToggle}>Unassign</Button>}
      <span class="quiet">
        {task.assignee === null ? (
          "Unassigned"
        ) : (
          <>
            Assigned to <PersonName username={task.assignee} />
          </>
        )}
        {task.isJob && ". A job-based user task cannot be claimed or reassigned."}
      </span>
      {canAssign && !isFree && task.assignee !== me && (
        <span class="quiet">Unassign it to work on it.</span>
      )}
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
