/** Suspends, resumes and cancels a batch operation. */
import { useMutation, useQueryClient } from "@tanstack/preact-query";
import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { post } from "../api/client.ts";
import type { BatchOperation } from "../api/types.ts";
import { many } from "../format.ts";
import { Dialog } from "../parts/dialog.tsx";
import { Button, Failed } from "../parts/small.tsx";
import { Subjects } from "./subjects.tsx";

export const isOpen = (it: BatchOperation): boolean =>
  ["ACTIVE", "CREATED", "SUSPENDED"].includes(it.state);

export const processedOf = (it: BatchOperation): number =>
  it.operationsCompletedCount + it.operationsFailedCount;

export function Controls({ operation }: { operation: BatchOperation }) {
  const client = useQueryClient();
  const [isConfirming, setIsConfirming] = useState(false);
  const command = useMutation({
    mutationFn: (name: "suspension" | "resumption" | "cancellation") =>
      post(`/v2/batch-operations/${operation.batchOperationKey}/${name}`),
    onSettled: async () => {
      await client.invalidateQueries({ queryKey: ["operation"] });
      setIsConfirming(false);
    },
  });
  const isOffered = useAccess().can("BATCH:UPDATE") && isOpen(operation);
  const isSuspended = operation.state === "SUSPENDED";
  const remaining = operation.operationsTotalCount - processedOf(operation);
  return (
    <>
      {isOffered && (
        <>
          <Button
            disabled={command.isPending}
            onClick={() => command.mutate(isSuspended ? "resumption" : "suspension")}
          >
            {isSuspended ? "Resume" : "Suspend"} operation
          </Button>
          <Button class="danger" onClick={() => setIsConfirming(true)}>
            Cancel operation
          </Button>
        </>
      )}
      <Failed error={command.error} />
      {isOffered && isConfirming && (
        <Dialog title="Cancel batch operation" onClose={() => setIsConfirming(false)}>
          <Subjects of={operation} />
          <p class="failed">
            Canceling skips {many(remaining, "remaining item")}. Items that are already processed
            are not rolled back. A canceled operation cannot be resumed.
          </p>
          <footer class="row">
            <Button class="end" onClick={() => setIsConfirming(false)}>
              Keep operation
            </Button>
            <Button
              class="main danger"
              disabled={command.isPending}
              onClick={() => command.mutate("cancellation")}
            >
              Cancel remaining items
            </Button>
          </footer>
        </Dialog>
      )}
    </>
  );
}
