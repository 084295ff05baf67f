/** The home page's incident count for a process. Unlike the report, it includes called processes and has no range. */
import { useAccess } from "../access/context.ts";
import { address } from "../address.ts";
import { useVersionCounts } from "../api/ask.ts";
import type { Definition } from "../api/types.ts";
import { count, many } from "../format.ts";
import { Failed } from "../parts/small.tsx";
import { REFRESH_MS } from "./api.ts";

export function OpenIncidents({ of }: { of: Definition }) {
  const [process, tenant] = [of.processDefinitionId, useAccess().tenantOf(of)];
  const { data = [], error } = useVersionCounts(process, tenant, REFRESH_MS);
  const versions = data.filter((it) => it.activeInstancesWithIncidentCount > 0);
  if (versions.length === 0) return <Failed error={error} />;
  const total = versions.reduce((sum, it) => sum + it.activeInstancesWithIncidentCount, 0);
  const shares = versions.map(
    (it) =>
      `${count(it.activeInstancesWithIncidentCount)} in version ${it.processDefinitionVersion}`,
  );
  return (
    <p class="told warned">
      <span>
        <a href={address(["instances"], { process, tenant, state: "incident" })}>
          {many(total, "instance has", "instances have")} an open incident
        </a>
        , here or in a called process: {shares.join(", ")}. The report counts only the incidents
        that this process itself raised in the time range.
      </span>
    </p>
  );
}
