/** The current user in the header, and the warning about a server without authentication. */

import { useState } from "preact/hooks";
import { Icon } from "../parts/icon.tsx";
import { Button } from "../parts/small.tsx";
import { PersonName } from "../people/name.tsx";
import { useAccess } from "./context.ts";
import { Logout } from "./logout.tsx";

export function CurrentUser() {
  const { user } = useAccess().session;
  const [isLeaving, setIsLeaving] = useState(false);
  if (!user) return null;
  return (
    <div class="row user">
      <b>{user.isClient ? user.id : <PersonName username={user.id} />}</b>
      <Button onClick={() => setIsLeaving(true)}>Log out</Button>
      {isLeaving && <Logout onCancel={() => setIsLeaving(false)} />}
    </div>
  );
}

export function ExposedBanner() {
  if (!useAccess().session.exposed) return null;
  return (
    <p class="lost" role="alert">
      <Icon name="incident" /> <b>This server has no authentication.</b> Anyone on the network who
      reaches it can read and change everything. Start it with <code>--auth basic</code> to require
      a login.
    </p>
  );
}
