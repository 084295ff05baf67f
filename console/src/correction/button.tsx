/** Opens the correction of instances, for users who may migrate them, and modify them in a batch operation. */
import type { ComponentChildren } from "preact";
import { useAccess } from "../access/context.ts";
import { ACTIONS, isOffered, mayStartBatch } from "../operations/actions.ts";
import { Button } from "../parts/small.tsx";
import { type Correctable, openCorrection } from "./host.tsx";

type Props = Correctable & { class?: string; children: ComponentChildren };

export function CorrectionButton({ class: style, children, ...props }: Props) {
  const access = useAccess();
  const { process } = props.subject;
  const mayRead = access.canProcess("READ_PROCESS_INSTANCE", process);
  const mayMigrate = isOffered(access, ACTIONS.migrate, process);
  const mayModify = isOffered(access, ACTIONS.move, process) && mayStartBatch(access, ACTIONS.move);
  if (!mayRead || !mayMigrate || !mayModify) return null;
  return (
    <Button class={style} onClick={() => openCorrection(props)}>
      {children}
    </Button>
  );
}
