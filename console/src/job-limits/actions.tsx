/** The buttons and dialogs that change a job limit. */
import { useMutation, useQueryClient } from "@tanstack/preact-query";
import { useState } from "preact/hooks";
import { DEFAULT_TENANT } from "../access/access.ts";
import { useAccess } from "../access/context.ts";
import { useTenantFilter, useTenants } from "../access/tenants.tsx";
import { address } from "../address.ts";
import { apiPath } from "../admin/api.ts";
import { type Field, type Row, textOf } from "../admin/entities.ts";
import { FormDialog } from "../admin/form.tsx";
import { updateBody } from "../admin/update.ts";
import { call } from "../api/client.ts";
import type { JobLimit } from "../api/schema.ts";
import type { Resolution } from "../conflicts/resolver.ts";
import { Button, Failed } from "../parts/small.tsx";
import { isSame, JOB_LIMITS, type LimitId, listLimits } from "./list.ts";
import { parseRate, rateText } from "./rate.ts";

export const pathOf = ({ jobType, tenantId }: LimitId, ...action: string[]): string =>
  `${apiPath("job-limits", jobType, ...action)}?${new URLSearchParams({ tenantId })}`;

const SETTINGS: readonly Field[] = [
  {
    name: "maxActive",
    title: "Maximum of active jobs",
    isOptional: true,
    hint: () => "In the whole cluster, for all workers together.",
  },
  {
    name: "rate",
    title: "Rate",
    isOptional: true,
    hint: () => "Activations in any period, such as 10/s or 500/15m.",
  },
  {
    name: "perHeader",
    title: "Per header",
    isOptional: true,
    hint: () => "The name of a task header. The limit then applies to each value separately.",
  },
];

const settingsOf = (limit: JobLimit | undefined): Row => ({
  maxActive: String(limit?.maxActive ?? ""),
  rate: limit?.rate ? rateText(limit.rate) : "",
  perHeader: limit?.perHeader ?? "",
});

function requestOf(settings: Row): object {
  const [maxActive, rate] = [textOf(settings.maxActive), textOf(settings.rate)];
  if (!/^\d*$/.test(maxActive)) throw new Error("The maximum of active jobs must be an integer.");
  return {
    maxActive: maxActive ? Number(maxActive) : undefined,
    rate: rate ? parseRate(rate) : undefined,
    perHeader: settings.perHeader || undefined,
  };
}

/** Keeps what somebody else has changed since the dialog was opened, or reports the conflict. */
async function save(id: LimitId, opened: Row, mine: Row, resolution?: Resolution): Promise<void> {
  const current = settingsOf((await listLimits()).find((it) => isSame(it, id)));
  const body = requestOf(updateBody(SETTINGS, { opened, mine, current }, resolution));
  await call("PUT", pathOf(id), { body });
}

function useRefresh(): () => Promise<void> {
  const client = useQueryClient();
  return () => client.invalidateQueries({ queryKey: [JOB_LIMITS] });
}

/** For any job type. */
export function ListActions() {
  const access = useAccess();
  const tenants = useTenants();
  const tenant = useTenantFilter() ?? (tenants.length === 1 ? tenants[0] : undefined);
  const refresh = useRefresh();
  const [dialog, setDialog] = useState<"set" | "pause">();
  if (!access.canAny("SYSTEM:UPDATE")) return null;
  const fields: Field[] = [{ name: "jobType", title: "Job type" }];
  if (access.session.multiTenancy)
    fields.push({ name: "tenantId", title: "Tenant", options: () => tenants });
  const send = async (entered: Row, resolution?: Resolution) => {
    const id = {
      jobType: textOf(entered.jobType),
      tenantId: textOf(entered.tenantId) || DEFAULT_TENANT,
    };
    if (dialog === "set") await save(id, settingsOf(undefined), entered, resolution);
    else await call("POST", pathOf(id, "pause"));
    await refresh();
    return address(["job-limits"], { type: id.jobType, tenant: access.tenantOf(id) });
  };
  return (
    <>
      <Button onClick={() => setDialog("pause")}>Pause a job type</Button>
      <Button class="main" onClick={() => setDialog("set")}>
        Set a limit
      </Button>
      {dialog && (
        <FormDialog
          title={dialog === "set" ? "Set a limit" : "Pause a job type"}
          fields={dialog === "set" ? [...fields, ...SETTINGS] : fields}
          initial={{ tenantId: tenant }}
          action={dialog === "set" ? "Save" : "Pause"}
          send={send}
          onClose={() => setDialog(undefined)}
        />
      )}
    </>
  );
}

/** For a job type that is limited or paused. */
export function LimitActions({ limit }: { limit: JobLimit }) {
  const refresh = useRefresh();
  const [opened, setOpened] = useState<Row>();
  const [isDeleting, setIsDeleting] = useState(false);
  const toggle = useMutation({
    mutationFn: () => call("POST", pathOf(limit, limit.paused ? "resume" : "pause")),
    onSuccess: refresh,
  });
  const access = useAccess();
  if (!access.can("SYSTEM:UPDATE", limit.jobType)) return null;
  const tenant = access.tenantOf(limit);
  const subject = `${limit.jobType}${tenant ? ` in tenant ${tenant}` : ""}`;
  return (
    <>
      <div class="row">
        <Button disabled={toggle.isPending} onClick={() => toggle.mutate()}>
          {limit.paused ? "Resume" : "Pause"}
        </Button>
        <Button onClick={() => setOpened(settingsOf(limit))}>Edit</Button>
        <Button class="danger" onClick={() => setIsDeleting(true)}>
          Delete
        </Button>
      </div>
      <Failed error={toggle.error} />
      {opened && (
        <FormDialog
          title={`Edit the limit of ${subject}`}
          fields={SETTINGS}
          initial={opened}
          action="Save"
          send={async (entered, resolution) => {
            await save(limit, opened, entered, resolution);
            await refresh();
            return undefined;
          }}
          onClose={() => setOpened(undefined)}
        />
      )}
      {isDeleting && (
        <FormDialog
          title={`Delete the limit of ${subject}?`}
          fields={[]}
          action="Delete the limit"
          isDangerous
          send={async () => {
            await call("DELETE", pathOf(limit));
            await refresh();
            return address(["job-limits"]);
          }}
          onClose={() => setIsDeleting(false)}
        >
          <p>Workers can then activate all waiting jobs at once. A pause ends too.</p>
        </FormDialog>
      )}
    </>
  );
}
