/** The form control of a field. */

import { useId, useState } from "preact/hooks";
import { useAccess } from "../access/context.ts";
import { PersonPicker } from "../people/picker.tsx";
import { apiPath, idOf, searchOf, useMatches } from "./api.ts";
import { ENTITIES, type Entity, type Field, isPerson, type Row, textOf } from "./entities.ts";

const SUGGESTIONS_MAX = 50;

interface Props {
  field: Field;
  draft: Row;
  /** `isChosen` marks the username of a person from the suggestions. */
  onChange: (value: string | readonly string[], isChosen?: boolean) => void;
}

export function FieldInput({ field, draft, isTyped, onChange }: Props & { isTyped: boolean }) {
  const id = useId();
  const [wasFocused, setWasFocused] = useState(false);
  if (field.type === "checkboxes")
    return <Checkboxes field={field} draft={draft} onChange={onChange} />;
  const hint = field.hint?.(draft);
  const target = field.refersTo?.(draft);
  const common = {
    id,
    value: textOf(draft[field.name]),
    required: !field.isOptional,
    "aria-describedby": hint && `${id}-hint`,
  };
  const hintText = hint && (
    <small id={`${id}-hint`} class="quiet">
      {hint}
    </small>
  );
  if (isPerson(field, draft)) {
    return (
      <div>
        <PersonPicker
          label={field.title}
          required={common.required}
          aria-describedby={common["aria-describedby"]}
          value={{ text: common.value, isChosen: !isTyped }}
          onChange={({ text, isChosen }) => onChange(text, isChosen)}
        />
        {hintText}
      </div>
    );
  }
  return (
    <div>
      <label class="field" for={id}>
        {field.title}
        {field.isOptional && " (optional)"}
        {field.options ? (
          <select {...common} onChange={(event) => onChange(event.currentTarget.value)}>
            <option value="">{field.isOptional ? "none" : "choose…"}</option>
            {field.options(draft).map((it) => (
              <option key={it}>{it}</option>
            ))}
          </select>
        ) : (
          <input
            {...common}
            {...(field.type ? { type: field.type } : { list: target && `${id}-ids` })}
            autocomplete={field.type === "password" ? "new-password" : "off"}
            spellcheck={false}
            onFocus={() => setWasFocused(true)}
            onInput={(event) => onChange(event.currentTarget.value)}
          />
        )}
      </label>
      {hintText}
      {target && wasFocused && (
        <Suggestions id={`${id}-ids`} entity={ENTITIES[target]} text={common.value} />
      )}
    </div>
  );
}

function Suggestions({ id, entity, text }: { id: string; entity: Entity; text: string }) {
  const canRead = useAccess().canAny(`${entity.resource}:READ`);
  const { rows } = useMatches(apiPath(entity.path, "search"), searchOf(entity.id), text, canRead);
  return (
    <datalist id={id}>
      {rows?.slice(0, SUGGESTIONS_MAX).map((it) => (
        <option key={idOf(entity, it)} value={idOf(entity, it)}>
          {textOf(it.name)}
        </option>
      ))}
    </datalist>
  );
}

function Checkboxes({ field, draft, onChange }: Props) {
  const options = field.options?.(draft) ?? [];
  const value = draft[field.name];
  const chosen = options.filter((it) => Array.isArray(value) && value.includes(it));
  if (options.length === 0) return null;
  return (
    <fieldset class="checkboxes">
      <legend>{field.title}</legend>
      {options.map((option) => (
        <label key={option}>
          <input
            type="checkbox"
            checked={chosen.includes(option)}
            onChange={({ currentTarget: { checked } }) =>
              onChange(checked ? [...chosen, option] : chosen.filter((it) => it !== option))
            }
          />
          {option}
        </label>
      ))}
    </fieldset>
  );
}
