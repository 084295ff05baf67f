/** Filter fields that are bound to URL parameters. */
import type { ComponentChildren } from "preact";
import { useEffect, useId, useRef } from "preact/hooks";
import { change, type Query, usePlace } from "../address.ts";
import { fromDateInput, toDateTimeInput, words } from "../format.ts";
import { optionsOf } from "./form.tsx";
import { Button } from "./small.tsx";

interface FieldProps {
  /** The URL parameter. */
  name: string;
  title: string;
  /** Parameters that a change clears. */
  resets?: Query;
}

/** `names` are the parameters that "Reset filters" clears. */
export function FilterBar({
  names = [],
  children,
}: {
  names?: readonly string[];
  children: ComponentChildren;
}) {
  const { query } = usePlace();
  const reset = () => change(Object.fromEntries(names.map((it) => [it, ""])), "push");
  return (
    <form class="row filters" aria-label="Filter" onSubmit={(event) => event.preventDefault()}>
      {children}
      {names.some((it) => query.has(it)) && <Button onClick={reset}>Reset filters</Button>}
    </form>
  );
}

const useParameter = (name: string): string => usePlace().query.get(name) ?? "";

/** Sets an input only when the URL's value changes, so that a render does not undo what is being typed. */
function useSynced(value: string) {
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => {
    if (input.current && input.current.value !== value) input.current.value = value;
  }, [value]);
  return input;
}

export type Options = readonly (readonly [value: string, label: string])[];

/** Options for constants of the API, such as `JOB_NO_RETRIES`. */
export const enumOptions = (names: readonly string[]): Options =>
  names.map((it) => [it, words(it)]);

interface TextProps extends FieldProps {
  size?: number;
  placeholder?: string;
  suggestions?: Options;
}

/** Applies on Enter and on blur. */
export function TextFilter(props: TextProps) {
  const { name, title, resets, size = 12, placeholder = "all", suggestions } = props;
  const list = useId();
  return (
    <label class="field">
      {title}
      <input
        ref={useSynced(useParameter(name))}
        list={suggestions && list}
        size={size}
        placeholder={placeholder}
        onChange={(event) => change({ ...resets, [name]: event.currentTarget.value.trim() })}
      />
      {suggestions && (
        <datalist id={list}>
          {suggestions.map(([value, label]) => (
            <option key={value} value={value} label={label} />
          ))}
        </datalist>
      )}
    </label>
  );
}

interface SelectProps extends FieldProps {
  options: Options;
  /** The label for an absent parameter. */
  empty?: string;
}

export function SelectFilter({ name, title, resets, options, empty = "all" }: SelectProps) {
  const value = useParameter(name);
  return (
    <label class="field">
      {title}
      <select
        value={value}
        onChange={(event) => change({ ...resets, [name]: event.currentTarget.value })}
      >
        <option value="">{empty}</option>
        {optionsOf(options)}
        {/* An unknown value from a link still filters, so it stays visible. */}
        {value !== "" && !options.some(([it]) => it === value) && <option>{value}</option>}
      </select>
    </label>
  );
}

/** The URL holds an instant, so that a link means the same in every time zone. */
export function TimeFilter({ name, title }: FieldProps) {
  return (
    <label class="field">
      {title}
      <input
        type="datetime-local"
        max="9999-12-31T23:59"
        ref={useSynced(toDateTimeInput(useParameter(name)))}
        onChange={(event) => change({ [name]: fromDateInput(event.currentTarget.value) })}
      />
    </label>
  );
}
