/** How it stands with an instance, an element, a job: a picture and a word. */
import { words } from "../format.ts";
import { Icon, type IconName } from "./icon.tsx";

const ICONS: Record<string, IconName> = {
  ACTIVE: "active",
  CREATED: "active",
  COMPLETED: "done",
  EVALUATED: "done",
  RESOLVED: "done",
  TERMINATED: "canceled",
  CANCELED: "canceled",
  SUSPENDED: "suspended",
  FAILED: "incident",
  INCIDENT: "incident",
  PARTIALLY_COMPLETED: "incident",
};

const WORDS: Record<string, string> = {
  TERMINATED: "Canceled",
};

interface Props {
  state: string;
  hasIncident?: boolean;
  /** Keeps the label but shows it as a failure. */
  isFailure?: boolean;
}

export function State({ state, hasIncident = false, isFailure = false }: Props) {
  const shown = hasIncident ? "INCIDENT" : state;
  const icon = isFailure ? "incident" : (ICONS[shown] ?? "waiting");
  return (
    <span class={`state ${icon}`}>
      <Icon name={icon} /> {WORDS[shown] ?? words(shown)}
    </span>
  );
}
