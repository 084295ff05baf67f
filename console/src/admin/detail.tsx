/** One entity with its members and its authorizations. */
import { useQuery } from "@tanstack/preact-query";
import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { address } from "../address.ts";
import { call, get } from "../api/client.ts";
import { Button, Failed, LoadingOrFailed, Pairs } from "../parts/small.tsx";
import { apiPath, canChange } from "./api.ts";
import { applicable, ENTITIES, type Entity, OWNERS, type Row, textOf } from "./entities.ts";
import { EntityDialog, FormDialog } from "./form.tsx";
import { EntityList, fieldCell } from "./list.tsx";
import { Members } from "./members.tsx";

export function EntityDetail({ entity, id }: { entity: Entity; id: string }) {
  const access = useAccess();
  const [dialog, setDialog] = useState<"edit" | "password" | "delete">();
  const { data: row, error } = useQuery({
    queryKey: ["admin", entity.path, id],
    queryFn: ({ signal }) => get<Row>(apiPath(entity.path, id), signal),
    gcTime: 0,
  });
  if (!row) return <LoadingOrFailed error={error} />;
  const canUpdate = canChange(access, entity, row, "UPDATE");
  const close = () => setDialog(undefined);
  const remove = async () => {
    await call("DELETE", apiPath(entity.path, id));
    return address(["admin", entity.path]);
  };
  const shown = applicable(entity.fields, row).filter((it) => it.type !== "password");
  const facts = (
    <Pairs of={shown.map((it) => [it.title, textOf(row[it.name]) ? fieldCell(it, row) : "–"])} />
  );
  return (
    <>
      <Failed error={error} />
      <section class="sheet">
        <header class="row">
          <h2>
            <span class="quiet kind">{entity.singular}</span> {id}
          </h2>
          {entity.isBuiltIn?.(row) && (
            <span class="quiet">
              Built-in: {entity.members ? "only its members can" : "it cannot"} be changed.
            </span>
          )}
          <span class="end row">
            {canUpdate && <Button onClick={() => setDialog("edit")}>Edit</Button>}
            {canUpdate &&
              !access.hasIdentityProvider &&
              entity.fields.some((it) => it.type === "password") && (
                <Button onClick={() => setDialog("password")}>Change password</Button>
              )}
            {canChange(access, entity, row, "DELETE") && (
              <Button class="danger" onClick={() => setDialog("delete")}>
                Delete
              </Button>
            )}
          </span>
        </header>
        <div class="padded">{facts}</div>
      </section>
      <Members entity={entity} id={id} />
      {OWNERS[entity.resource] && access.canAny("AUTHORIZATION:READ") && (
        <section class="sheet" aria-label="Authorizations">
          <h2>Authorizations that this {entity.singular} owns</h2>
          <EntityList
            entity={ENTITIES.authorizations}
            preset={{ ownerType: entity.resource, ownerId: id }}
          />
        </section>
      )}
      {dialog === "delete" && (
        <FormDialog
          title={`Delete ${entity.singular} ${id}`}
          fields={[]}
          action={`Delete ${entity.singular}`}
          isDangerous
          send={remove}
          onClose={close}
        >
          {facts}
          <p class="failed">{entity.onDelete} This cannot be undone.</p>
        </FormDialog>
      )}
      {dialog && dialog !== "delete" && (
        <EntityDialog entity={entity} mode={dialog} row={row} onClose={close} />
      )}
    </>
  );
}
