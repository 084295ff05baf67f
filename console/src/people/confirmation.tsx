/** Asks whether a typed name that identifies no known person is meant as a username. */
import { useAccess } from "../access/context.ts";
import { Button } from "../parts/small.tsx";
import type { UnresolvedName } from "./resolve.ts";

interface Props {
  name: UnresolvedName;
  tenantId?: string | undefined;
  /** The label of the button that confirms. */
  action: string;
  onConfirm: () => void;
}

export function NameConfirmation({ name, tenantId, action, onConfirm }: Props) {
  const { hasIdentityProvider } = useAccess();
  const { text, hasMatches } = name;
  const within = tenantId === undefined ? "" : ` in tenant ${tenantId}`;
  const sentence = hasMatches
    ? `Choose from the list whom you mean by "${text}". Otherwise it is taken as a username.`
    : hasIdentityProvider
      ? `Nobody${within} has logged in as "${text}".`
      : `There is no user "${text}"${within}.`;
  return (
    <div class="told warned row" role="alert">
      <span>{sentence}</span>
      <Button class="end" onClick={onConfirm}>
        {action}
      </Button>
    </div>
  );
}
