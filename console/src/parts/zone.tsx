/** The time zone switch in the header. */
import { useId, useState } from "preact/hooks";
import { offsetName } from "../format.ts";
import { chooseZone, chosenZone, isZone, LOCAL, zoneChanges } from "../zone.ts";
import { ConfirmFooter, Dialog } from "./dialog.tsx";
import { Form } from "./form.tsx";
import { useListener } from "./listener.ts";
import { Button, Failed } from "./small.tsx";

/** The chosen time zone. A `useMemo` that formats times lists it as a dependency. */
export function useZone(): string {
  const [zone, setZone] = useState(chosenZone);
  useListener(zoneChanges, "change", () => setZone(chosenZone()));
  return zone;
}

export function ZoneSwitch() {
  const zone = useZone();
  const [isOpen, setIsOpen] = useState(false);
  const name = zone === LOCAL ? "Local time" : zone;
  return (
    <>
      <Button
        class="bare zone"
        aria-label={`Time zone: ${name}`}
        title={`Time zone: ${name} (${offsetName(Date.now())})`}
        onClick={() => setIsOpen(true)}
      >
        {name.split("/").at(-1)}
      </Button>
      {isOpen && <ZoneDialog zone={zone} onClose={() => setIsOpen(false)} />}
    </>
  );
}

function ZoneDialog({ zone, onClose }: { zone: string; onClose: () => void }) {
  const list = useId();
  const [typed, setTyped] = useState(zone === LOCAL || zone === "UTC" ? "" : zone);
  const [error, setError] = useState<Error>();
  const names = Intl.supportedValuesOf("timeZone");
  const choose = (wanted: string) => {
    if (!isZone(wanted)) {
      setError(new Error(`"${wanted}" is not a time zone. Use an IANA name like Europe/Berlin.`));
      return;
    }
    chooseZone(names.find((it) => it.toLowerCase() === wanted.toLowerCase()) ?? wanted);
    onClose();
  };
  return (
    <Dialog title="Time zone" onClose={onClose}>
      <Form onSubmit={() => choose(typed.trim())}>
        <p class="quiet">Applies to all times that this browser shows and to those you enter.</p>
        <div class="row zones">
          <Button aria-pressed={zone === LOCAL} onClick={() => choose(LOCAL)}>
            Local ({Intl.DateTimeFormat().resolvedOptions().timeZone})
          </Button>
          <Button aria-pressed={zone === "UTC"} onClick={() => choose("UTC")}>
            UTC
          </Button>
        </div>
        <label class="field">
          Other time zone
          <input
            list={list}
            required
            placeholder="Europe/Berlin"
            value={typed}
            onInput={(event) => setTyped(event.currentTarget.value)}
          />
          <datalist id={list}>
            {names.map((it) => (
              <option key={it} value={it} />
            ))}
          </datalist>
        </label>
        <Failed error={error} />
        <ConfirmFooter onCancel={onClose}>Apply</ConfirmFooter>
      </Form>
    </Dialog>
  );
}
