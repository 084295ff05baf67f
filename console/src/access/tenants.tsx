/** Tenant controls. Without multi-tenancy they render nothing. */
import { useQuery } from "@tanstack/preact-query";
import { change, type Query, usePlace } from "../address.ts";
import { searchAll } from "../api/paging.ts";
import type { Column } from "../parts/table.tsx";
import { type Access, DEFAULT_TENANT } from "./access.ts";
import { useAccess } from "./context.ts";

/** The ids of the user's tenants. */
export function useTenants(): readonly string[] {
  const access = useAccess();
  const { tenants } = access;
  const all = useQuery({
    queryKey: ["admin", "tenant-ids"],
    queryFn: ({ signal }) => searchAll<{ tenantId: string }>("/v2/tenants/search", {}, { signal }),
    enabled: access.session.multiTenancy && tenants === "*" && access.canAny("TENANT:READ"),
  });
  if (tenants !== "*") return tenants;
  return all.data?.items.map((it) => it.tenantId) ?? [DEFAULT_TENANT];
}

/** The tenant that the URL filters by. */
export const useTenantFilter = (): string | undefined =>
  usePlace().query.get("tenant")?.trim() || undefined;

interface SelectProps {
  value: string | undefined;
  /** The label of the empty option. */
  empty: string;
  class?: string;
  onChange: (tenant: string) => void;
}

export function TenantSelect({ value, empty, class: style = "field", onChange }: SelectProps) {
  const tenants = useTenants();
  // A filter in a shared link stays visible, so that it can be removed.
  if (!useAccess().session.multiTenancy && !value) return null;
  return (
    <label class={style}>
      Tenant
      <select value={value ?? ""} onChange={(event) => onChange(event.currentTarget.value)}>
        <option value="">{empty}</option>
        {[...new Set(value ? [...tenants, value] : tenants)].map((it) => (
          <option key={it}>{it}</option>
        ))}
      </select>
    </label>
  );
}

/** Sets the URL's `tenant`, and clears the parameters in `resets`. */
export function TenantFilter({ resets, ...rest }: { resets?: Query; class?: string }) {
  return (
    <TenantSelect
      {...rest}
      value={useTenantFilter()}
      empty="all"
      onChange={(tenant) => change({ ...resets, tenant })}
    />
  );
}

export function TenantLabel({ of }: { of: { tenantId: string } }) {
  const tenant = useAccess().tenantOf(of);
  return tenant === undefined ? null : <span class="quiet">tenant {tenant}</span>;
}

export const tenantColumns = (access: Access): Column<{ tenantId: string | null }>[] =>
  access.session.multiTenancy ? [{ title: "Tenant", cell: (it) => it.tenantId }] : [];

/** The same, but left out on small screens. */
export const narrowTenantColumns: typeof tenantColumns = (access) =>
  tenantColumns(access).map((it) => ({ ...it, kind: "narrow" }));
