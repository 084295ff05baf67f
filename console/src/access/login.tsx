/** The login: a password form, or one button per OIDC provider. */

import { useMutation, useQueryClient } from "@tanstack/preact-query";
import { useEffect, useId, useRef, useState } from "preact/hooks";
import { address, BASE } from "../address.ts";
import { Form } from "../parts/form.tsx";
import { Failed } from "../parts/small.tsx";
import { cachedLabelText } from "../people/directory.ts";
import type { Session } from "./access.ts";
import { logIn, readSession, SESSION_QUERY } from "./session.ts";

/** Shown at the requested URL, so that page appears after the login. */
export function LoginPage({ session }: { session: Session }) {
  useEffect(() => {
    document.title = "Log in – Skep";
  }, []);
  return (
    <main class="login">
      <div class="sheet padded stack">
        <h1 class="row">
          <img src={`${BASE}/skep.svg`} alt="" width="28" height="28" /> Log in to Skep
        </h1>
        {session.authentication === "oidc" ? (
          <Providers session={session} next={location.pathname + location.search} />
        ) : (
          <PasswordForm />
        )}
      </div>
    </main>
  );
}

interface DialogProps {
  session: Session;
  username: string | undefined;
}

/** Covers a page whose session has expired. It cannot be dismissed. */
export function LoginDialog({ session, username }: DialogProps) {
  const client = useQueryClient();
  const person = username && cachedLabelText(client, username);
  const dialog = useRef<HTMLDialogElement>(null);
  const label = useId();
  const show = () => dialog.current?.isConnected && dialog.current.showModal();
  useEffect(() => {
    const before = document.activeElement;
    show();
    return () => {
      // The page is inert until the dialog is gone.
      if (before instanceof HTMLElement) queueMicrotask(() => before.focus());
    };
  }, []);
  return (
    <dialog
      ref={dialog}
      class="login"
      aria-labelledby={label}
      onCancel={(event) => event.preventDefault()}
      onClose={show}
    >
      <div class="stack">
        <h2 id={label}>Your session has ended</h2>
        <p>
          Log in again{person && ` as ${person}`} to continue. What you typed is kept.
          {session.authentication === "oidc" && " The login opens in a new tab."}
        </p>
        {session.authentication === "oidc" ? (
          <Providers session={session} next={address(["logged-in"])} target="_blank" />
        ) : (
          <PasswordForm known={username} />
        )}
      </div>
    </dialog>
  );
}

interface ProvidersProps {
  session: Session;
  /** The path that the server redirects to after the login. */
  next: string;
  target?: "_blank";
}

function Providers({ session: { providers }, next, target }: ProvidersProps) {
  if (providers.length === 0) {
    return <p>No OIDC provider is configured for browser logins. Ask the server's operator.</p>;
  }
  return (
    <>
      {providers.map(({ id, name, loginUrl }) => {
        const url = new URL(loginUrl, location.href);
        url.searchParams.set("next", next);
        return (
          <a key={id} class="button" href={url.href} target={target}>
            Log in with {name}
          </a>
        );
      })}
    </>
  );
}

function PasswordForm({ known = "" }: { known?: string | undefined }) {
  const client = useQueryClient();
  const [username, setUsername] = useState(known);
  const [password, setPassword] = useState("");
  const first = useRef<HTMLInputElement>(null);
  useEffect(() => {
    // After the surrounding dialog has opened.
    queueMicrotask(() => first.current?.focus());
  }, []);
  const submit = useMutation({
    // Passed as variables: the closure is updated only after a paint, and a password manager submits sooner.
    mutationFn: async (credentials: [username: string, password: string]) => {
      await logIn(...credentials);
      const state = await readSession();
      if (!state.session.user) {
        throw new Error(
          "The browser did not keep the session cookie. Allow cookies for this site.",
        );
      }
      await client.cancelQueries({ queryKey: SESSION_QUERY });
      client.setQueryData(SESSION_QUERY, state);
    },
    onError: () => setPassword(""),
    gcTime: 0,
  });
  return (
    <Form onSubmit={() => submit.mutate([username.trim(), password])}>
      <label class="field">
        Username
        <input
          ref={known ? null : first}
          name="username"
          autocomplete="username"
          autocapitalize="none"
          spellcheck={false}
          required
          value={username}
          onInput={(event) => setUsername(event.currentTarget.value)}
        />
      </label>
      <label class="field">
        Password
        <input
          ref={known ? first : null}
          name="password"
          type="password"
          autocomplete="current-password"
          required
          value={password}
          onInput={(event) => setPassword(event.currentTarget.value)}
        />
      </label>
      <Failed error={submit.error} />
      <button type="submit" class="main" disabled={submit.isPending}>
        Log in
      </button>
    </Form>
  );
}
