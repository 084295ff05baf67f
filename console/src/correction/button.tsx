/** Opens the correction of instances, for users who may migrate and modify them. */
import type { ComponentChildren } from "preact";
import { useAccess } from "../access/context.ts";
import { ACTIONS, isOffered } from "../operations/actions.ts";
import { Button } from "../parts/small.tsx";
import { type Correctable, openCorrection } from "./host.tsx";

type Props = Correctable & { class?: string; children: ComponentChildren };

export function CorrectionButton({ class: style, children, ...props }: Props) {
  const access = useAccess();
  const { process } = props.subject;
  const mayRead = access.canProcess("READ_PROCESS_INSTANCE", process);
  if (!mayRead || ![ACTIONS.migrate, ACTIONS.move].every((it) => isOffered(access, it, process)))
    return null;
  return (
    <Button class={style} onClick={() => openCorrection(props)}>
      {children}
    </Button>
  );
}
