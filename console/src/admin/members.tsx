/** The members of a group, role or tenant, one tab per member type. */

import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { call } from "../api/client.ts";
import { Button } from "../parts/small.tsx";
import type { Column } from "../parts/table.tsx";
import { Tabs, useTab } from "../parts/tabs.tsx";
import { useLabelText } from "../people/directory.ts";
import { PersonName } from "../people/name.tsx";
import { apiPath, pageOf, searchOf } from "./api.ts";
import {
  ENTITIES,
  type Entity,
  type Field,
  type MemberType,
  type Row,
  textOf,
} from "./entities.ts";
import { FormDialog } from "./form.tsx";
import { cell, SearchableList } from "./list.tsx";

interface Props {
  entity: Entity;
  id: string;
}

export function Members({ entity, id }: Props) {
  const access = useAccess();
  // Roles and mapping rules are listed as whole entities, which needs READ on their own type.
  const tabs = (entity.members ?? [])
    .filter(
      ({ path }) =>
        (path !== "roles" && path !== "mapping-rules") ||
        access.canAny(`${ENTITIES[path].resource}:READ`),
    )
    .map((type) => ({ id: type.path, title: type.title, type }));
  const open = useTab(tabs, "members");
  const type = tabs.find((it) => it.id === open)?.type;
  if (!type) return null;
  return (
    <section class="sheet" aria-label="Members">
      <h2>Members</h2>
      <Tabs label="Member types" tabs={tabs} name="members" />
      <MemberList key={type.path} entity={entity} id={id} type={type} />
    </section>
  );
}

const useMemberLabel = (member: string, isPerson: boolean): string =>
  useLabelText(isPerson ? member : undefined) || member;

function Remove({
  member,
  isPerson,
  onClick,
}: {
  member: string;
  isPerson: boolean;
  onClick: () => void;
}) {
  const label = useMemberLabel(member, isPerson);
  return (
    <Button class="bare" aria-label={`Remove ${label}`} onClick={onClick}>
      Remove
    </Button>
  );
}

function MemberList({ entity, id, type }: Props & { type: MemberType }) {
  const access = useAccess();
  const [isAdding, setIsAdding] = useState(false);
  const [removed, setRemoved] = useState<string>();
  const canUpdate = access.can(`${entity.resource}:UPDATE`, id);
  const target = type.path === "clients" ? undefined : ENTITIES[type.path];
  const hasPeople = type.path === "users";
  // Users of an OIDC provider are not stored, so they have no page.
  const hasPages = !hasPeople || access.session.authentication !== "oidc";
  const field: Field = {
    name: type.id,
    title: target?.fields[0].title ?? "Client ID",
    refersTo: () => target?.path,
  };
  const keyOf = (row: Row) => textOf(row[type.id]);
  const send = async (method: "PUT" | "DELETE", member: string) => {
    if (member === "") throw new Error(`${field.title} is empty.`);
    await call(method, apiPath(entity.path, id, type.path, member));
    return undefined;
  };
  const name: Column<Row> = {
    title: hasPeople ? "User" : field.title,
    cell: (row) => {
      const member = keyOf(row);
      const canOpen = target && hasPages && access.can(`${target.resource}:READ`, member);
      const href = canOpen ? pageOf(target.path, member) : undefined;
      if (hasPeople) return <PersonName username={member} href={href} />;
      return href ? <a href={href}>{cell(member)}</a> : cell(member);
    },
  };
  const actions: Column<Row> = {
    title: "Actions",
    kind: "number",
    cell: (row) => (
      <Remove member={keyOf(row)} isPerson={hasPeople} onClick={() => setRemoved(keyOf(row))} />
    ),
  };
  const removedLabel = useMemberLabel(removed ?? "", hasPeople);
  const owner = `${entity.singular} ${id}`;
  return (
    <>
      <SearchableList
        label={type.title}
        path={apiPath(entity.path, id, type.path, "search")}
        search={searchOf(type.id)}
        columns={canUpdate ? [name, actions] : [name]}
        keyOf={keyOf}
        parameter="member"
        hasPeople={hasPeople}
      >
        {canUpdate && <Button onClick={() => setIsAdding(true)}>Add {type.singular}</Button>}
      </SearchableList>
      {isAdding && (
        <FormDialog
          title={`Add a ${type.singular} to ${owner}`}
          fields={[field]}
          action="Add"
          send={(body) => send("PUT", keyOf(body))}
          onClose={() => setIsAdding(false)}
        />
      )}
      {removed !== undefined && (
        <FormDialog
          title={`Remove ${type.singular} ${removedLabel}`}
          fields={[]}
          action="Remove"
          isDangerous
          send={() => send("DELETE", removed)}
          onClose={() => setRemoved(undefined)}
        >
          <p>
            The {type.singular} {removedLabel} loses the access that the {owner} gives.
          </p>
        </FormDialog>
      )}
    </>
  );
}
