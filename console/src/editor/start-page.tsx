/** The editor without an open file: new files, a file from disk, and the user's drafts. */
import { useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { address, go } from "../address.ts";
import { Button, Failed, Nothing, Time } from "../parts/small.tsx";
import { type Column, Table } from "../parts/table.tsx";
import { DiscardButton } from "./discard.tsx";
import { type Draft, KINDS, resourceName } from "./draft.ts";
import { loadFile } from "./source.ts";
import { useDraftStore } from "./use-draft.ts";

export function StartPage() {
  const access = useAccess();
  const store = useDraftStore();
  const [drafts, setDrafts] = useState(() => store.list());
  const [error, setError] = useState<unknown>();
  const chooser = useRef<HTMLInputElement>(null);
  const open = async (file: File) => {
    const draft = await loadFile(file);
    store.put(draft.id, draft);
    go(address(["editor"], { draft: draft.id }));
  };
  const origin = ({ base }: Draft) => {
    const tenant = base && access.tenantOf(base);
    return base ? `${base.id} version ${base.version}${tenant ? `, tenant ${tenant}` : ""}` : "–";
  };
  const columns: readonly Column<Draft>[] = [
    {
      title: "File",
      cell: (it) => <a href={address(["editor"], { draft: it.id })}>{resourceName(it)}</a>,
    },
    { title: "Based on", kind: "narrow", cell: origin },
    { title: "Edited", cell: (it) => <Time at={it.editedAt} /> },
    {
      title: "Actions",
      cell: (it) => <DiscardButton draft={it} onDiscarded={() => setDrafts(store.list())} />,
    },
  ];
  return (
    <>
      <h1>Editor</h1>
      <div class="row">
        {Object.entries(KINDS).map(([kind, title]) => (
          <a key={kind} class="button" href={address(["editor"], { new: kind })}>
            New {title}
          </a>
        ))}
        <Button onClick={() => chooser.current?.click()}>Open a file</Button>
        <input
          ref={chooser}
          type="file"
          hidden
          accept=".bpmn,.xml,.dmn,.form"
          aria-label="File to edit"
          onChange={({ currentTarget }) => {
            const [file] = currentTarget.files ?? [];
            if (file) open(file).catch(setError);
            currentTarget.value = "";
          }}
        />
      </div>
      <p class="quiet">
        To change a deployed version, choose Edit on its page under{" "}
        <a href={address(["processes"])}>Processes</a>.
      </p>
      <Failed error={error} />
      <section class="sheet">
        <h2>Your drafts in this browser</h2>
        {drafts.length === 0 ? (
          <Nothing>No drafts. An edit is listed here until you deploy or discard it.</Nothing>
        ) : (
          <Table label="Drafts" rows={drafts} columns={columns} keyOf={(it) => it.id} />
        )}
      </section>
    </>
  );
}
