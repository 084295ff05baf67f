/** `/editor`: opens the file that the URL names. */
import { useEffect, useRef, useState } from "preact/hooks";
import { address, go, here, usePlace } from "../address.ts";
import { subjectIn } from "../correction/subject.ts";
import { LoadingOrFailed } from "../parts/small.tsx";
import type { Draft } from "./draft.ts";
import { load, type Source, sourceOf } from "./source.ts";
import { StartPage } from "./start-page.tsx";
import { useDraftStore } from "./use-draft.ts";
import { Workspace } from "./workspace.tsx";
import "./editor.css";

const urlOf = (source: Source | undefined): string =>
  address(["editor"], source && { [source.parameter]: source.value });

export function EditorPage() {
  const source = sourceOf(usePlace().query);
  // The workspace changes the URL with an edit or a deployment. Only other changes open another file.
  const open = useRef({ url: urlOf(source), count: 0 });
  if (open.current.url !== urlOf(source)) {
    open.current = { url: urlOf(source), count: open.current.count + 1 };
  }
  const { count } = open.current;
  const move = (to: Source) => {
    const isLeft = here().path[0] !== "editor" || open.current.count !== count;
    if (isLeft || open.current.url === urlOf(to)) return;
    open.current.url = urlOf(to);
    go(urlOf(to), "replace");
  };
  return source ? <Opened key={count} source={source} onMove={move} /> : <StartPage />;
}

function Opened({ source, onMove }: { source: Source; onMove: (to: Source) => void }) {
  const store = useDraftStore();
  const [first] = useState(source);
  const [draft, setDraft] = useState<Draft>();
  const [error, setError] = useState<unknown>();
  useEffect(() => {
    const { query } = here();
    load(first, store, query.get("tenant") ?? undefined).then(
      (it) => setDraft({ ...it, subject: subjectIn(query) ?? it.subject }),
      setError,
    );
  }, [first, store]);
  if (draft) return <Workspace initial={draft} onMove={onMove} />;
  return (
    <LoadingOrFailed error={error}>
      <a href={address(["editor"])}>Go to the editor</a>
    </LoadingOrFailed>
  );
}
