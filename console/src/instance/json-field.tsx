/** The JSON editor with a visible label and its validation error. */
import { objectFault } from "../json.ts";
import { JsonEditor } from "../parts/json-editor.tsx";

interface Props {
  label: string;
  value: string;
  fault: string | undefined;
  onInput: (text: string) => void;
}

export function JsonField({ label, value, fault, onInput }: Props) {
  return (
    <div class="field">
      {label}
      <JsonEditor label={label} value={value} onInput={onInput} />
      {fault && <p class="warned">{fault}</p>}
    </div>
  );
}

/** What is wrong with optional variables: an empty text, or a JSON object. */
export const variablesFault = (text: string): string | undefined =>
  text.trim() === "" ? undefined : objectFault(text);
