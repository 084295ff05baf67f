/** The file that is being edited. */
import type { Subject } from "../correction/subject.ts";

export const KINDS = { bpmn: "process", dmn: "decision", form: "form" } as const;

export type Kind = keyof typeof KINDS;

/** The deployed version that an edit started from. */
export interface Base {
  key: string;
  id: string;
  version: number;
  tenantId: string;
}

export interface Draft {
  id: string;
  kind: Kind;
  /** The resource name. */
  name: string;
  text: string;
  base?: Base | undefined;
  /** Content of the original file that the visual editor has removed. */
  removed: readonly string[];
  /** The element whose wrong results this edit corrects. */
  subject?: Subject | undefined;
  /** Epoch milliseconds; absent until the first edit, and after a deployment. */
  editedAt?: number | undefined;
}

/** `crypto.randomUUID` would need HTTPS. */
export const randomId = (): string =>
  [...crypto.getRandomValues(new Uint8Array(4))]
    .map((it) => it.toString(16).padStart(2, "0"))
    .join("");

/** The server tells the kind of a resource by its extension. */
export function kindOf(name: string): Kind | undefined {
  const extension = /\.(bpmn|xml|dmn|form)$/i.exec(name)?.[1]?.toLowerCase();
  return extension === "xml" ? "bpmn" : (extension as Kind | undefined);
}

export const resourceName = ({ name, kind }: Pick<Draft, "name" | "kind">): string =>
  kindOf(name.trim()) === kind ? name.trim() : `${name.trim() || KINDS[kind]}.${kind}`;

/** The browser writes UTF-8, whatever the original's encoding was. */
export const declaringUtf8 = (text: string): string =>
  text.replace(/^(<\?xml[^>]*\sencoding\s*=\s*["'])(?!utf-8["'])[^"']+/i, "$1UTF-8");

export const fileOf = (draft: Draft): File =>
  new File([declaringUtf8(draft.text)], resourceName(draft));
