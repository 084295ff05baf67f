/** The Users page with single sign-on: the people who have logged in, and any stored users. */
import { useQuery } from "@tanstack/preact-query";
import { useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { change, usePlace } from "../address.ts";
import { call, post } from "../api/client.ts";
import type { Person } from "../api/schema.ts";
import type { Found } from "../api/types.ts";
import { Button, Copy, Failed, Loading, Nothing } from "../parts/small.tsx";
import { type Column, Table } from "../parts/table.tsx";
import { labelOf, searchQuery } from "../people/directory.ts";
import { labelText } from "../people/label.ts";
import { LabelView } from "../people/name.tsx";
import { apiPath } from "./api.ts";
import { ENTITIES, type Row } from "./entities.ts";
import { FormDialog } from "./form.tsx";
import { EntityList } from "./list.tsx";

export function SingleSignOnUsers() {
  return (
    <>
      <p class="quiet">
        People log in at your identity provider, which also manages their passwords. Add them to a
        group, role or tenant on its page.
      </p>
      <Profiles />
      <StoredUsers />
    </>
  );
}

const COLUMNS: readonly Column<Person>[] = [
  {
    title: "Name",
    kind: "wide",
    cell: (it) => (
      <span title={labelText(labelOf(it))}>
        <LabelView label={labelOf(it)} />
      </span>
    ),
  },
  {
    title: "Username",
    cell: ({ username }) => (
      <span class="person">
        <span title={username}>{username}</span>
        <Copy text={username} what={`username ${username}`} />
      </span>
    ),
  },
];

function Profiles() {
  const access = useAccess();
  const text = usePlace().query.get("person") ?? "";
  const { data, error } = useQuery({
    ...searchQuery({ text: text.trim() }),
    placeholderData: (before) => before,
  });
  const [deleted, setDeleted] = useState<Person>();
  const rows = data?.items.filter((it) => !it.isStored);
  const actions: Column<Person> = {
    title: "Actions",
    kind: "action",
    cell: (it) =>
      access.can("USER:DELETE", it.username) && (
        <Button
          class="bare"
          aria-label={`Delete the profile of ${labelText(labelOf(it))}`}
          onClick={() => setDeleted(it)}
        >
          Delete
        </Button>
      ),
  };
  return (
    <section class="sheet" aria-label="People who have logged in">
      <h2>People who have logged in</h2>
      <div class="padded row">
        <input
          type="search"
          aria-label="Find people"
          placeholder="find"
          value={text}
          onInput={(event) => change({ person: event.currentTarget.value })}
        />
        <span role="status" class="quiet">
          {data?.hasMore && "More people match. Type to narrow the list."}
        </span>
      </div>
      <Failed error={error} />
      {!rows && !error && <Loading />}
      {rows && rows.length > 0 && (
        <Table
          label="People"
          rows={rows}
          columns={access.canAny("USER:DELETE") ? [...COLUMNS, actions] : COLUMNS}
          keyOf={(it) => it.username}
        />
      )}
      {rows?.length === 0 && <Nothing>No matching people.</Nothing>}
      {deleted && (
        <FormDialog
          title={`Delete the profile of ${labelText(labelOf(deleted))}`}
          fields={[]}
          action="Delete profile"
          isDangerous
          send={() => call<undefined>("DELETE", apiPath("users", deleted.username))}
          onClose={() => setDeleted(undefined)}
        >
          <p>
            The console then shows the username {deleted.username} instead of the name, until the
            next login.
          </p>
          <p class="told warned">
            This revokes nothing: memberships, authorizations and sessions remain. To block the
            person, disable them at the identity provider.
          </p>
        </FormDialog>
      )}
    </section>
  );
}

/** Users from before single sign-on stay visible, so that they can be deleted. */
function StoredUsers() {
  const { storesUsers } = useAccess();
  const first = useQuery({
    queryKey: ["admin", "first-user"],
    queryFn: ({ signal }) =>
      post<Found<Row>>(apiPath("users", "search"), { page: { limit: 1 } }, signal),
    enabled: !storesUsers,
  });
  if (!storesUsers && !first.data?.items.length) return <Failed error={first.error} />;
  return (
    <section class="sheet" aria-label="Stored users">
      <h2>Stored users</h2>
      <p class="padded quiet">
        {storesUsers
          ? "Somebody who logs in with one of these usernames gets that user's rights. The passwords are not accepted."
          : "Nobody can log in with one of these usernames until its stored user is deleted."}
      </p>
      <EntityList entity={ENTITIES.users} />
    </section>
  );
}
