/** Dialogs that change identity data. */

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { go } from "../address.ts";
import { call, get, post } from "../api/client.ts";
import { SaveError } from "../conflicts/notice.tsx";
import type { Resolution } from "../conflicts/resolver.ts";
import { ConfirmFooter, Dialog } from "../parts/dialog.tsx";
import { Form } from "../parts/form.tsx";
import { NameConfirmation } from "../people/confirmation.tsx";
import { searchPeople } from "../people/directory.ts";
import { namesOthers, UnresolvedName } from "../people/resolve.ts";
import { apiPath, idOf, pageOf, useChange } from "./api.ts";
import {
  applicable,
  bodyOf,
  type Entity,
  type Field,
  isPerson,
  type Row,
  textOf,
} from "./entities.ts";
import { FieldInput } from "./fields.tsx";
import { updateBody } from "./update.ts";

const REPEATED: Field = { name: "repeated", title: "Repeat the password", type: "password" };

interface FormProps {
  title: string;
  fields: readonly Field[];
  initial?: Row | undefined;
  /** The label of the submit button. */
  action: string;
  isDangerous?: boolean;
  /** Sends the body. May return the URL to go to. */
  send: (body: Row, resolution?: Resolution) => Promise<string | undefined>;
  onClose: () => void;
  children?: ComponentChildren;
}

interface Submission {
  entered: Row;
  resolution?: Resolution;
  unconfirmed?: readonly string[];
}

/**
 * People can often choose their own login and display name, so rights never go to whoever has the typed one. An unknown
 * username is valid, because rights can be granted before the first login.
 */
async function checkUsername(text: string): Promise<void> {
  if (text !== "" && namesOthers(text, await searchPeople({ text })))
    throw new UnresolvedName(text, true);
}

export function FormDialog(props: FormProps) {
  const { title, fields, initial = {}, action, isDangerous, send, onClose, children } = props;
  const [draft, setDraft] = useState(initial);
  const hasPassword = fields.some((it) => it.type === "password");
  /** The fields whose value was typed, and neither chosen from the suggestions nor confirmed. */
  const [typed, setTyped] = useState<readonly string[]>([]);
  const { authentication } = useAccess().session;
  const submit = useChange(
    async ({ entered, resolution, unconfirmed = typed }: Submission) => {
      if (hasPassword && entered.password !== entered.repeated)
        throw new Error("The passwords differ.");
      const body = bodyOf(fields, entered);
      const empty = fields.find((it) => it.type === "checkboxes" && body[it.name]?.length === 0);
      if (empty) throw new Error(`${empty.title}: choose at least one.`);
      if (authentication !== "none") {
        for (const it of fields.filter((it) => isPerson(it, body) && unconfirmed.includes(it.name)))
          await checkUsername(textOf(body[it.name]));
      }
      return send(body, resolution);
    },
    (next) => {
      onClose();
      if (next) go(next);
    },
  );
  const unresolved = submit.error instanceof UnresolvedName ? submit.error : undefined;
  const confirm = ({ text }: UnresolvedName) => {
    const unconfirmed = typed.filter((it) => textOf(draft[it]).trim() !== text);
    setTyped(unconfirmed);
    submit.mutate({ entered: draft, unconfirmed });
  };
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => {
    // The dialog focuses this control when it opens, instead of its close button.
    form.current?.querySelector("input, select, button")?.setAttribute("autofocus", "");
  }, []);
  return (
    <Dialog title={title} onClose={onClose}>
      <Form formRef={form} onSubmit={() => submit.mutate({ entered: draft })}>
        {children}
        {applicable(hasPassword ? [...fields, REPEATED] : fields, draft).map((field) => (
          <FieldInput
            key={field.name}
            field={field}
            draft={draft}
            isTyped={typed.includes(field.name)}
            onChange={(value, isChosen) => {
              setDraft((before) => ({ ...before, [field.name]: value }));
              setTyped((before) => [
                ...before.filter((it) => it !== field.name),
                ...(isChosen ? [] : [field.name]),
              ]);
              if (unresolved) submit.reset();
            }}
          />
        ))}
        {unresolved && (
          <NameConfirmation
            name={unresolved}
            action={`${action} anyway`}
            onConfirm={() => confirm(unresolved)}
          />
        )}
        <SaveError
          error={unresolved ? null : submit.error}
          action={action}
          onResolve={(resolution) => submit.mutate({ entered: draft, resolution })}
        />
        <ConfirmFooter onCancel={onClose} isDangerous={isDangerous} disabled={submit.isPending}>
          {action}
        </ConfirmFooter>
      </Form>
    </Dialog>
  );
}

interface EntityProps {
  entity: Entity;
  mode: "create" | "edit" | "password";
  /** The entity to change, or the preset values of a new one. */
  row: Row | undefined;
  onClose: () => void;
}

export function EntityDialog({ entity, mode, row: latest, onClose }: EntityProps) {
  const [row] = useState(latest);
  const access = useAccess();
  if (mode === "create" || !row) {
    const create = async (body: Row) => {
      const id = idOf(entity, { ...body, ...(await post<Row>(apiPath(entity.path), body)) });
      // With a preset, the list on the current page shows the new entity.
      return !row && access.can(`${entity.resource}:READ`, id)
        ? pageOf(entity.path, id)
        : undefined;
    };
    return (
      <FormDialog
        title={`Create ${entity.singular}`}
        fields={entity.fields}
        initial={row}
        action="Create"
        send={create}
        onClose={onClose}
      />
    );
  }
  const id = idOf(entity, row);
  const editable = entity.fields.filter((it) => it.name !== entity.id && it.type !== "password");
  const isPassword = mode === "password";
  const update = async (entered: Row, resolution?: Resolution) => {
    const path = apiPath(entity.path, id);
    const opened = bodyOf(editable, row);
    const versions = { opened, mine: isPassword ? opened : entered, current: await get<Row>(path) };
    const body = { ...updateBody(editable, versions, resolution), ...(isPassword && entered) };
    await call("PUT", path, { body });
    return undefined;
  };
  return (
    <FormDialog
      title={isPassword ? `Change the password of ${id}` : `Edit ${entity.singular} ${id}`}
      fields={isPassword ? entity.fields.filter((it) => it.type === "password") : editable}
      initial={row}
      action="Save"
      send={update}
      onClose={onClose}
    />
  );
}
