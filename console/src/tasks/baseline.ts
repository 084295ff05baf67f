/**
 * The data that a form's edits are measured against. When a choice field appears, the viewer clears a value that is not
 * among its options. That is not an edit, so the baseline follows it.
 */
import type { Form, FormFieldRegistry } from "@bpmn-io/form-js-viewer";
import type { Path } from "./submission.ts";

const CHOICES = ["select", "radio", "checklist", "taglist"];

type Tree = { [name: string]: unknown };

interface Update {
  fieldInstance: { id: string; instanceId: string; valuePath: Path };
  value: unknown;
}

export class Baseline {
  /** The path that each row of a dynamic list had when it was removed, in the order of removal. */
  readonly removed: Path[] = [];
  /** The values that the viewer cleared, each with its original path. */
  readonly cleared: [Path, unknown][] = [];

  /** Create it before the schema is imported. */
  constructor(
    private readonly form: Form,
    container: HTMLElement,
    signal: AbortSignal,
  ) {
    /** The field instances that have appeared since the user's last action. */
    const appeared = new Set<string>();
    const options = { capture: true, signal };
    for (const type of ["input", "keydown", "mousedown"]) {
      container.addEventListener(type, (event) => event.isTrusted && appeared.clear(), options);
    }
    // Assistive technology clicks without a mouse button.
    container.addEventListener("click", (event) => event.detail === 0 && appeared.clear(), options);
    form.on("formFieldInstance.added", ({ instanceId }: { instanceId: string }) => {
      appeared.add(instanceId);
    });
    form.on("field.updated", ({ fieldInstance: { id, instanceId, valuePath }, value }: Update) => {
      const { type } = (form.get("formFieldRegistry") as FormFieldRegistry).get(id);
      const isCleared = value === null || Array.isArray(value);
      if (appeared.has(instanceId) && CHOICES.includes(type) && isCleared) {
        this.cleared.push([this.original(valuePath), value]);
      }
    });
    form.on("repeatRenderManager.remove", (row: { dataPath: Path; index: number }) => {
      this.removed.push([...row.dataPath, row.index]);
    });
    form.on("reset", () => {
      this.removed.length = 0;
    });
  }

  /** The path that a value had before any row was removed. */
  original(path: Path): Path {
    return this.removed.reduceRight(beforeRemoval, path);
  }

  /** The form's data before any edit. */
  initial(): unknown {
    const data: Tree = JSON.parse(JSON.stringify(this.form._getState().initialData));
    for (const [path, value] of this.cleared) replace(data, path, value);
    return data;
  }
}

/** The path that a value had before this row was removed. */
function beforeRemoval(path: Path, row: Path): Path {
  const last = row.length - 1;
  const isInList = row.slice(0, last).every((step, at) => path[at] === step);
  const index = Number(path[last]);
  return isInList && index >= Number(row[last]) ? path.with(last, index + 1) : path;
}

function replace(data: Tree | undefined, [name = "", ...rest]: Path, value: unknown): void {
  if (rest.length > 0) replace(data?.[name] as Tree | undefined, rest, value);
  else if (data) data[name] = value;
}
