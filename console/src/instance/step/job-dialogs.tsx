/** Does a worker's part for one job. */

import { useQuery } from "@tanstack/preact-query";
import { useState } from "preact/hooks";
import { useModel } from "../../api/ask.ts";
import { get } from "../../api/client.ts";
import type { ElementInstance, ProcessInstance } from "../../api/types.ts";
import { errorCatchers } from "../../model/elements.ts";
import type { Model } from "../../model/model.ts";
import { TextField } from "../../parts/form.tsx";
import { Button, Failed, Time } from "../../parts/small.tsx";
import { isActivated } from "../jobs.ts";
import { CommandDialog, type CommandProps } from "./command-dialog.tsx";
import { completeJob, failJob, readJob, throwError } from "./commands.ts";

export function CompleteDialog(props: CommandProps) {
  return (
    <CommandDialog
      {...props}
      title="Complete job"
      hasVariables={props.wait.details.jobKind !== "TASK_LISTENER"}
      send={(variables) => completeJob(props.wait, variables)}
    >
      <JobFacts {...props} />
    </CommandDialog>
  );
}

export function FailDialog(props: CommandProps) {
  const [retries, setRetries] = useState("0");
  const [message, setMessage] = useState("");
  return (
    <CommandDialog
      {...props}
      title="Fail job"
      send={(variables) => failJob(props.wait, variables, Number(retries), message)}
    >
      <JobFacts {...props} />
      <TextField label="Error message" value={message} onInput={setMessage} />
      <label class="field">
        Retries left; 0 raises an incident
        <input
          type="number"
          min="0"
          required
          value={retries}
          onInput={(event) => setRetries(event.currentTarget.value)}
        />
      </label>
    </CommandDialog>
  );
}

export function ThrowDialog(props: CommandProps) {
  const { page, model, wait } = props;
  const [code, setCode] = useState("");
  const [message, setMessage] = useState("");
  return (
    <CommandDialog
      {...props}
      title="Throw error"
      send={(variables) => throwError(wait, variables, code, message)}
    >
      <JobFacts {...props} />
      <ul class="plain">
        <Catchers
          instance={page.instance}
          model={model}
          element={wait.elementId}
          onChoose={setCode}
        />
      </ul>
      <TextField
        label="Error code; an uncaught one raises an incident"
        value={code}
        onInput={setCode}
        required
      />
      <TextField label="Error message" value={message} onInput={setMessage} />
    </CommandDialog>
  );
}

function JobFacts({ wait: { details }, place }: CommandProps) {
  const { data: job, error } = useQuery({
    queryKey: ["changing", "job", details.jobKey],
    queryFn: async () => (await readJob(details.jobKey)) ?? null,
  });
  return (
    <>
      <p>
        Job <span class="key">{details.jobKey}</span> of type <b>{details.jobType}</b> at{" "}
        <b>{place}</b>
      </p>
      {job && isActivated(job) && (
        <p class="told warned">
          <span>
            Activated by the worker "{job.worker}" until <Time at={job.deadline} />. The worker may
            still do the work.
          </span>
        </p>
      )}
      <Failed error={error} />
    </>
  );
}

interface CatchersProps {
  instance: ProcessInstance;
  model: Model | undefined;
  element: string;
  onChoose: (code: string) => void;
}

/** The error codes that are caught around an element, in its instance and in the callers. */
function Catchers({ instance, model, element, onChoose }: CatchersProps) {
  const process = instance.processDefinitionName ?? instance.processDefinitionId;
  const catchers = model && errorCatchers(model, element);
  return (
    <>
      {catchers?.map(({ id, name, error: code }) => (
        <li key={id} class="row">
          {code ? <Button onClick={() => onChoose(code)}>{code}</Button> : "Any code"}
          <span class="quiet">
            is caught by "{name}" in {process}
          </span>
        </li>
      ))}
      {catchers?.length === 0 && <li class="quiet">{process} catches no error here.</li>}
      {!catchers && <li class="quiet">The codes that {process} catches are unknown.</li>}
      {instance.parentProcessInstanceKey && (
        <CallerCatchers called={instance} onChoose={onChoose} />
      )}
    </>
  );
}

function CallerCatchers({
  called,
  onChoose,
}: Pick<CatchersProps, "onChoose"> & { called: ProcessInstance }) {
  const { data, error } = useQuery({
    queryKey: ["caller", called.processInstanceKey],
    queryFn: ({ signal }) =>
      Promise.all([
        get<ProcessInstance>(`/v2/process-instances/${called.parentProcessInstanceKey}`, signal),
        get<ElementInstance>(`/v2/element-instances/${called.parentElementInstanceKey}`, signal),
      ]),
  });
  const [instance, activity] = data ?? [];
  const model = useModel(instance?.processDefinitionKey, instance?.processDefinitionId).data;
  if (error) return <li class="quiet">The codes that the calling process catches are unknown.</li>;
  if (!instance || !activity) return null;
  return (
    <Catchers instance={instance} model={model} element={activity.elementId} onChoose={onChoose} />
  );
}
