/** The interface of the three visual editors. Each is loaded on first use. */
import type { LintFinding } from "../api/schema.ts";
import type { Kind } from "./draft.ts";

export interface Finding extends LintFinding {
  /** The ids of its element and of that element's ancestors, innermost first. */
  ids: readonly string[];
}

/** A file with a layout, which may be generated. */
export interface LaidOut {
  xml: string;
  /** Content that a generated layout does not show. It stays in the file. */
  notShown: readonly string[];
}

export interface Modeler {
  /** See `LaidOut`. A form has no layout. */
  notShown?: readonly string[];
  /** Content of the opened file that `serialize` omits. */
  losses: readonly string[];
  serialize(): Promise<string>;
  mark(findings: readonly Finding[]): void;
  /** Shows and selects the first of these elements that it can. */
  reveal(ids: readonly string[]): void;
  /** Those of the open view. */
  commands(): { undo(): void; redo(): void };
  destroy(): void;
}

export interface Options {
  canvas: HTMLElement;
  panel: HTMLElement;
  text: string;
  /** Called for each keystroke. The libraries' own debouncing cannot be flushed before a deployment or a reload. */
  onChange: () => void;
}

export interface Adapter {
  /** Applied only while the editor is open: the libraries' style sheets conflict with each other. */
  styles: string;
  open(options: Options): Promise<Modeler>;
}

export const ADAPTERS: Record<Kind, () => Promise<Adapter>> = {
  bpmn: () => import("./bpmn-modeler.ts"),
  dmn: () => import("./dmn-modeler.ts"),
  form: () => import("./form-modeler.ts"),
};
