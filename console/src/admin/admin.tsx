/** The admin pages: identity data and the audit log. The entry of a lazily loaded chunk. */

import { useAccess } from "../access/context.ts";
import { lacking, permissionText } from "../access/denial.ts";
import { address, usePlace } from "../address.ts";
import { Nothing } from "../parts/small.tsx";
import { AuditLog } from "./audit.tsx";
import { EntityDetail } from "./detail.tsx";
import { ENTITIES, type Entity } from "./entities.ts";
import { EntityList } from "./list.tsx";
import { SingleSignOnUsers } from "./profiles.tsx";
import "./admin.css";

const AUDIT_LOG = { path: "audit-log", title: "Audit log", resource: "AUDIT_LOG" } as const;
const SECTIONS = [...Object.values(ENTITIES), AUDIT_LOG];

export function AdminPage({ section }: { section?: string }) {
  const access = useAccess();
  const { authentication, authorizations } = access.session;
  const readable = SECTIONS.filter((it) => access.canAny(`${it.resource}:READ`));
  const open = section ? SECTIONS.find((it) => it.path === section) : readable[0];
  return (
    <>
      <div class="row">
        <h1>Admin</h1>
        <nav class="row" aria-label="Admin pages">
          {readable.map((it) => (
            <a
              key={it.path}
              class="button"
              href={address(["admin", it.path])}
              aria-current={it === open ? "true" : undefined}
            >
              {it.title}
            </a>
          ))}
        </nav>
      </div>
      {(authentication === "none" || !authorizations) && (
        <p class="told warned">
          This server does not check authorizations, so they have no effect yet.
        </p>
      )}
      {!open ? (
        <Nothing>There is no page here.</Nothing>
      ) : !readable.includes(open) ? (
        <Nothing>{lacking(permissionText(`${open.resource}:READ`))}</Nothing>
      ) : open.path === "audit-log" ? (
        <AuditLog />
      ) : (
        <EntityPage key={open.path} entity={open} />
      )}
    </>
  );
}

function EntityPage({ entity }: { entity: Entity }) {
  // A query parameter, because an id with a dot would look like a file name in the path.
  const id = usePlace().query.get("id");
  const { hasIdentityProvider } = useAccess();
  if (id) return <EntityDetail key={id} entity={entity} id={id} />;
  if (entity.path === "users" && hasIdentityProvider) return <SingleSignOnUsers />;
  return (
    <>
      {entity.note && <p class="quiet">{entity.note}</p>}
      <section class="sheet" aria-label={entity.title}>
        <EntityList entity={entity} />
      </section>
    </>
  );
}
