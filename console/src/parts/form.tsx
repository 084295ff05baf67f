/** Forms that the page sends itself, and their labelled fields. */
import type { ComponentChildren, Ref } from "preact";

interface FormProps {
  class?: string;
  formRef?: Ref<HTMLFormElement>;
  onSubmit: () => unknown;
  onKeyDownCapture?: (event: KeyboardEvent) => void;
  children: ComponentChildren;
}

export function Form({ class: style = "stack", formRef = null, onSubmit, ...rest }: FormProps) {
  const submit = (event: Event) => {
    event.preventDefault();
    onSubmit();
  };
  return <form ref={formRef} class={style} onSubmit={submit} {...rest} />;
}

interface TextProps {
  label: string;
  value: string;
  required?: boolean;
  autofocus?: boolean;
  placeholder?: string;
  onInput: (text: string) => void;
}

export function TextField({ label, onInput, ...input }: TextProps) {
  return (
    <label class="field">
      {label}
      <input {...input} onInput={(event) => onInput(event.currentTarget.value)} />
    </label>
  );
}

interface SelectProps {
  label: string;
  value: string | number | undefined;
  options: readonly (readonly [value: string | number, label: string | number])[];
  disabled?: boolean;
  onChange: (value: string) => unknown;
  /** Options that come before the others, such as the empty one. */
  children?: ComponentChildren;
}

export function SelectField({ label, options, onChange, children, ...select }: SelectProps) {
  return (
    <label class="field">
      {label}
      <select {...select} onChange={(event) => onChange(event.currentTarget.value)}>
        {children}
        {optionsOf(options)}
      </select>
    </label>
  );
}

/** The options of a `<select>` or `<datalist>`. */
export const optionsOf = (
  options: Iterable<readonly [value: string | number, label: ComponentChildren]>,
) =>
  [...options].map(([value, label]) => (
    <option key={value} value={value}>
      {label}
    </option>
  ));
