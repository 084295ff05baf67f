/** Shows the outcome of an action, with a link to the incident that it ran into. */
import { repairAddress } from "../instance/selection.ts";
import { Icon } from "../parts/icon.tsx";
import type { Outcome } from "./outcome.ts";

export function OutcomeLine({ outcome: { isGood, text, incident } }: { outcome: Outcome }) {
  return (
    <div class={`told ${isGood ? "" : "warned"}`} role="status">
      <Icon name={isGood ? "done" : "incident"} />
      <span>
        {text} {incident && <a href={repairAddress(incident)}>Open the incident</a>}
      </span>
    </div>
  );
}
