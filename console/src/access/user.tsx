/** The current user in the header, and the warning about a server without authentication. */
import { useMutation } from "@tanstack/preact-query";
import { Icon } from "../parts/icon.tsx";
import { Failed } from "../parts/small.tsx";
import { useAccess } from "./context.ts";
import { logOut } from "./session.ts";

export function CurrentUser() {
  const { user } = useAccess().session;
  const leave = useMutation({ mutationFn: logOut });
  if (!user) return null;
  return (
    <div class="row user">
      <b title={`Logged in as ${user.id}`}>{user.id}</b>
      <button type="button" disabled={leave.isPending} onClick={() => leave.mutate()}>
        Log out
      </button>
      <Failed error={leave.error} />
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
