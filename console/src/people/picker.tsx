/** A combobox that suggests people by display name, login or username. */
import { useQuery, useQueryClient } from "@tanstack/preact-query";
import { useEffect, useId, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import type { Person } from "../api/schema.ts";
import { cachePerson, labelOf, searchQuery, useLabelText } from "./directory.ts";
import { LabelView } from "./name.tsx";
import type { PersonInput } from "./resolve.ts";

interface Props {
  label: string;
  value: PersonInput;
  onChange: (value: PersonInput) => void;
  /** Only its members are suggested. */
  tenantId?: string | undefined;
  /** The candidate users of a task, who are suggested first. */
  candidates?: readonly string[];
  /**
   * With it, the list is a popup, and this is called on Enter and on blur. Without it, the list is always open and has
   * a fixed height, so that it neither covers nor moves the buttons of a dialog.
   */
  onCommit?: () => void;
  required?: boolean;
  autofocus?: boolean;
  placeholder?: string;
  "aria-describedby"?: string | undefined;
}

interface Option {
  username: string;
  /** Absent for a candidate user whom the server does not know. */
  person?: Person;
}

export function PersonPicker(props: Props) {
  const { label, value, onChange, tenantId, candidates, onCommit, ...input } = props;
  const id = useId();
  const client = useQueryClient();
  const hasAuthentication = useAccess().session.authentication !== "none";
  const [isPoppedUp, setIsPoppedUp] = useState(false);
  const isOpen = !onCommit || isPoppedUp;
  /** The text that the chosen person was found by, so that a choice does not change the list. */
  const [searched, setSearched] = useState("");
  const text = value.isChosen ? searched : value.text.trim();
  const search = useQuery({
    ...searchQuery({ text, tenantId, preferred: candidates }),
    enabled: isOpen,
    placeholderData: (before) => before,
  });
  const known = search.data?.items ?? [];
  const unknown = [...new Set(search.data && !search.isPlaceholderData ? candidates : [])]
    .filter((it) => it.toLowerCase().includes(text.toLowerCase()))
    .filter((it) => !known.some(({ username }) => username === it));
  const options: Option[] = [
    ...known.map((person) => ({ username: person.username, person })),
    ...unknown.map((username) => ({ username })),
  ];
  const [activeName, setActiveName] = useState<string>();
  const active = isOpen ? options.findIndex((it) => it.username === activeName) : -1;
  const activeId = active < 0 ? undefined : `${id}-${active}`;
  useEffect(() => {
    if (activeId) document.getElementById(activeId)?.scrollIntoView({ block: "nearest" });
  }, [activeId]);
  const chosenLabel = useLabelText(value.isChosen ? value.text : undefined);

  const close = () => {
    setIsPoppedUp(false);
    setActiveName(undefined);
  };
  const choose = ({ username, person }: Option) => {
    if (person) cachePerson(client, person);
    setSearched(onCommit ? "" : text);
    close();
    onChange({ text: username, isChosen: person !== undefined });
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const { key, isComposing } = event;
    if (isComposing) return;
    const option = options[active];
    if (key === "ArrowDown" || key === "ArrowUp") {
      const to = key === "ArrowDown" ? (active + 1) % options.length : Math.max(active, 0) - 1;
      setIsPoppedUp(true);
      setActiveName(options.at(to)?.username);
    } else if (key === "Enter" && option) {
      choose(option);
    } else if (key === "Enter" && onCommit) {
      close();
      onCommit();
    } else if (key === "Escape" && onCommit && isOpen) {
      close();
    } else {
      return;
    }
    event.preventDefault();
  };

  const isEmpty = search.isSuccess && !search.isPlaceholderData && options.length === 0;
  const status =
    (search.error && `No suggestions: ${search.error.message}`) ||
    (search.data?.hasMore && "More people match. Type to narrow the list.") ||
    (isEmpty && hasAuthentication && "No matching people.");
  const isExpanded = isOpen && options.length > 0;
  return (
    <div class={`person-picker ${onCommit ? "popup" : hasAuthentication ? "reserved" : ""}`}>
      <label class="field">
        {label}
        <input
          {...input}
          role="combobox"
          aria-autocomplete="list"
          aria-expanded={isExpanded}
          aria-controls={id}
          aria-activedescendant={activeId}
          autocapitalize="off"
          autocomplete="off"
          spellcheck={false}
          value={value.isChosen ? chosenLabel : value.text}
          onInput={(event) => {
            setIsPoppedUp(true);
            setActiveName(undefined);
            onChange({ text: event.currentTarget.value, isChosen: false });
          }}
          onClick={(event) => {
            setIsPoppedUp(true);
            // A label is not a text to edit.
            if (value.isChosen && chosenLabel !== value.text) event.currentTarget.select();
          }}
          onKeyDown={onKeyDown}
          onBlur={() => {
            close();
            onCommit?.();
          }}
        />
      </label>
      {/* biome-ignore lint/a11y/noStaticElementInteractions: it only keeps the focus in the input. */}
      <div
        class={isOpen && (isExpanded || status) ? "suggestions shown" : "suggestions"}
        onMouseDown={(event) => event.preventDefault()}
      >
        <div id={id} role="listbox" aria-label="People" tabIndex={-1} hidden={!isExpanded}>
          {isOpen &&
            options.map((option, at) => (
              // biome-ignore lint/a11y/useKeyWithClickEvents lint/a11y/useFocusableInteractive: the input has the focus and the keys.
              <div
                key={option.username}
                id={`${id}-${at}`}
                role="option"
                aria-selected={at === active}
                class={value.isChosen && value.text === option.username ? "chosen" : undefined}
                title={option.username}
                onClick={() => choose(option)}
              >
                <span>
                  <LabelView
                    label={option.person ? labelOf(option.person) : { name: option.username }}
                  />
                </span>
                {candidates?.includes(option.username) && <span class="count">candidate</span>}
              </div>
            ))}
        </div>
        <p role="status" class="quiet">
          {isOpen && status}
        </p>
      </div>
    </div>
  );
}
