/** A filter by person, whose URL parameter holds the username. */
import { useQueryClient } from "@tanstack/preact-query";
import { useEffect, useRef, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { useTenantFilter } from "../access/tenants.tsx";
import { change, usePlace } from "../address.ts";
import { searchQuery } from "./directory.ts";
import { PersonPicker } from "./picker.tsx";
import { onlyMatch } from "./resolve.ts";

/** A text that names no single person is taken as a username: it may be that of a client or a former user. */
export function PersonFilter({ name, title }: { name: string; title: string }) {
  const client = useQueryClient();
  const { session } = useAccess();
  const tenantId = useTenantFilter();
  const applied = usePlace().query.get(name) ?? "";
  const [typed, setTyped] = useState<string>();
  /** Counts edits, so that a search that an edit or a navigation has overtaken changes nothing. */
  const edits = useRef(0);
  const edit = (text: string | undefined) => {
    edits.current += 1;
    setTyped(text);
  };
  useEffect(() => () => edit(undefined), [applied]);
  const apply = (username: string) => {
    change({ [name]: username });
    edit(undefined);
  };
  const commit = async () => {
    if (typed === undefined) return;
    const text = typed.trim();
    if (text === "" || session.authentication === "none") return apply(text);
    const before = edits.current;
    const found = await client.fetchQuery(searchQuery({ text, tenantId })).catch(() => undefined);
    if (edits.current === before) apply((found && onlyMatch(text, found))?.username ?? text);
  };
  return (
    <PersonPicker
      label={title}
      placeholder="all"
      tenantId={tenantId}
      value={{ text: typed ?? applied, isChosen: typed === undefined }}
      onChange={({ text, isChosen }) => (isChosen ? apply(text) : edit(text))}
      onCommit={commit}
    />
  );
}
