/** Starts a process from the inbox. It needs only CREATE_PROCESS_INSTANCE. */
import { useQuery } from "@tanstack/preact-query";
import { useEffect, useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { searchAll } from "../api/paging.ts";
import type { Definition } from "../api/types.ts";
import { count } from "../format.ts";
import { Dialog } from "../parts/dialog.tsx";
import { TextField } from "../parts/form.tsx";
import { Button, Failed, Loading, Nothing } from "../parts/small.tsx";
import { StartDialog } from "../processes/start.tsx";
import { useInboxKeys } from "./keyboard.ts";

/** Typing narrows the list. */
const SHOWN_MAX = 50;

const nameOf = (it: Definition): string => it.name || it.processDefinitionId;

export function StartProcess({ onStarted }: { onStarted: (notice: string) => void }) {
  const canStart = useAccess().canProcess("CREATE_PROCESS_INSTANCE");
  const [step, setStep] = useState<"choose" | Definition | "closed">();
  const button = useRef<HTMLButtonElement>(null);
  useInboxKeys(canStart ? { n: () => setStep("choose") } : {});
  useEffect(() => {
    if (step === "closed") button.current?.focus();
  }, [step]);
  if (!canStart) return null;
  const close = () => setStep("closed");
  return (
    <>
      <Button ref={button} aria-keyshortcuts="n" onClick={() => setStep("choose")}>
        Start a process
      </Button>
      {step === "choose" && <Picker onChoose={setStep} onClose={close} />}
      {typeof step === "object" && (
        <StartDialog
          definition={step}
          onClose={close}
          onStarted={(key) => {
            close();
            onStarted(`Started ${nameOf(step)}, instance ${key}.`);
          }}
        />
      )}
    </>
  );
}

interface PickerProps {
  onChoose: (definition: Definition) => void;
  onClose: () => void;
}

function Picker({ onChoose, onClose }: PickerProps) {
  const access = useAccess();
  const [typed, setTyped] = useState("");
  const { data, error } = useQuery({
    queryKey: ["startable"],
    queryFn: ({ signal }) =>
      searchAll<Definition>(
        "/v2/process-definitions/startable/search",
        { filter: { isLatestVersion: true, state: "ACTIVE" } },
        { signal },
      ),
    // A list from an earlier visit could start an old version.
    gcTime: 0,
  });
  const wanted = typed.trim().toLowerCase();
  const matches = data?.items
    .filter((it) => `${it.name} ${it.processDefinitionId}`.toLowerCase().includes(wanted))
    .sort((one, other) => nameOf(one).localeCompare(nameOf(other)));
  return (
    <Dialog title="Start a process" hasInput={false} onClose={onClose}>
      <form
        class="stack"
        onSubmit={(event) => {
          event.preventDefault();
          if (matches?.[0]) onChoose(matches[0]);
        }}
      >
        <TextField label="Name or ID" autofocus value={typed} onInput={setTyped} />
        <Failed error={error} />
        {!data && !error && <Loading />}
        {matches?.length === 0 && <Nothing>No matching process that you may start.</Nothing>}
        <ul class="plain startable">
          {matches?.slice(0, SHOWN_MAX).map((it) => (
            <li key={it.processDefinitionKey}>
              <Button onClick={() => onChoose(it)}>
                <b>{nameOf(it)}</b>
                <span class="quiet">
                  {it.processDefinitionId}
                  {access.tenantOf(it) && `, tenant ${it.tenantId}`}
                </span>
              </Button>
            </li>
          ))}
        </ul>
        {matches && matches.length > SHOWN_MAX && (
          <p class="quiet">
            {SHOWN_MAX} of {count(matches.length)} processes. Type to narrow the list.
          </p>
        )}
      </form>
    </Dialog>
  );
}
