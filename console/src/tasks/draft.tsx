/** The draft of the open task, and what the user is told about it. */
import { useEffect, useRef, useState } from "preact/hooks";
import { Versions, type Wording } from "../conflicts/notice.tsx";
import type { Values } from "../conflicts/resolver.ts";
import { Button, Failed, Time } from "../parts/small.tsx";
import type { Task } from "./ask.ts";
import { baseOf, changedSince, type Drafts, type Edits, namesIn, withBase } from "./drafts.ts";
import type { FormEdits } from "./form-draft.ts";

export function useDraft(drafts: Drafts, task: Task, current: Values) {
  const key = task.userTaskKey;
  const [restored] = useState(() => drafts.of(task));
  /** The variables that the edits are measured against. */
  const opened = useRef(withBase(current, restored));
  const [exists, setExists] = useState(restored !== undefined);
  const [failure, setFailure] = useState<string>();
  const isDiscarded = useRef(false);
  const save = (edits: Edits | undefined) => {
    if (isDiscarded.current) return;
    if (!edits) drafts.remove(key);
    setFailure(edits && drafts.save(task, edits));
    setExists(edits !== undefined);
  };
  const discard = () => {
    isDiscarded.current = true;
    drafts.remove(key);
  };
  // The storage may have room by now.
  useEffect(() => {
    if (drafts.isUnstored(key)) save(drafts.of(task));
  }, []);
  return {
    restored,
    opened: opened.current,
    /** The form shows newer values now. */
    rebase: (values: Values) => {
      opened.current = values;
    },
    current,
    exists,
    failure,
    discard,
    saveForm: (form: FormEdits | undefined) => {
      // An untouched field holds an answer too, which the draft has to restore.
      const names = [...new Map(form?.values).keys(), ...(form?.editable ?? [])];
      save(form && { form, base: baseOf(opened.current, names) });
    },
    saveText: (text: string) =>
      save(text.trim() === "" ? undefined : { text, base: baseOf(opened.current, namesIn(text)) }),
  };
}

export type Draft = ReturnType<typeof useDraft>;

interface NoticeProps {
  draft: Draft;
  wording: Wording | undefined;
}

/** Above the form: that it shows a draft, and what the draft lacks or hides. */
export function DraftNotice({ draft: { restored, current }, wording }: NoticeProps) {
  if (!restored) return null;
  // The labels come with the form.
  const changed = restored.form && !wording ? [] : changedSince(current, restored);
  return (
    <div class="stack">
      <p class="quiet">
        Restored your draft of <Time at={restored.savedAt} />.
      </p>
      {restored.form?.hasFiles && (
        <p class="told warned">A draft cannot hold files. Choose them again.</p>
      )}
      {changed.length > 0 && (
        <div class="told warned stack">
          <p>These values have changed since you began it:</p>
          {changed.map((it) => (
            <Versions key={it.name} of={it} title="Newer value of" wording={wording} />
          ))}
        </div>
      )}
    </div>
  );
}

export function DraftStatus({ draft, onDiscard }: { draft: Draft; onDiscard: () => void }) {
  if (!draft.exists) return null;
  return (
    <div class="row">
      {draft.failure ? (
        <Failed error={new Error(`Your draft is not saved: ${draft.failure}.`)}>
          It is lost if you reload or close this tab.
        </Failed>
      ) : (
        <span class="quiet">Draft saved in this browser.</span>
      )}
      <Button onClick={onDiscard}>Discard draft</Button>
    </div>
  );
}
