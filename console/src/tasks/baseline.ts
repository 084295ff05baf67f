/**
 * The data that a form's edits are measured against. When a choice field appears, the viewer clears a value that is not
 * among its options. That is not an edit, so the baseline follows it.
 */
import type { Form, FormFieldRegistry } from "@bpmn-io/form-js-viewer";
import { keyedInstances } from "./field-instances.ts";
import { type Path, setValue, startsWith } from "./paths.ts";

const CHOICES = ["select", "radio", "checklist", "taglist"];

interface Update {
  fieldInstance: { id: string; instanceId: string; valuePath: Path; value: unknown };
  value: unknown;
}

export class Baseline {
  /** The path that each row of a dynamic list had when it was removed, in the order of removal. */
  readonly removed: Path[] = [];
  /** The values that the viewer cleared, each with its original path. */
  readonly cleared: [Path, unknown][] = [];
  /** The original path of each field whose value an action of the user has changed, even if a later one restored it. */
  private readonly touched = new Map<string, Path>();
  /** The field instances that have appeared, or got another stored value, since the user's last action. */
  private readonly appeared = new Set<string>();

  /** Create it before the schema is imported. */
  constructor(
    private readonly form: Form,
    container: HTMLElement,
    signal: AbortSignal,
  ) {
    const { appeared } = this;
    const options = { capture: true, signal };
    for (const type of ["input", "keydown", "mousedown"]) {
      container.addEventListener(type, (event) => event.isTrusted && appeared.clear(), options);
    }
    // Assistive technology clicks without a mouse button.
    container.addEventListener("click", (event) => event.detail === 0 && appeared.clear(), options);
    form.on("formFieldInstance.added", ({ instanceId }: { instanceId: string }) => {
      appeared.add(instanceId);
    });
    form.on("field.updated", ({ fieldInstance, value }: Update) => {
      const { id, instanceId, valuePath } = fieldInstance;
      const path = this.original(valuePath);
      const { type } = (form.get("formFieldRegistry") as FormFieldRegistry).get(id);
      const isCleared = value === null || Array.isArray(value);
      if (appeared.has(instanceId) && CHOICES.includes(type) && isCleared) {
        this.cleared.push([path, value]);
      } else if (
        type !== "expression" &&
        JSON.stringify(value) !== JSON.stringify(fieldInstance.value)
      ) {
        this.touched.set(JSON.stringify(path), path);
      }
    });
    form.on("repeatRenderManager.remove", (row: { dataPath: Path; index: number }) => {
      this.removed.push([...row.dataPath, row.index]);
    });
    form.on("reset", () => {
      this.removed.length = 0;
      this.touched.clear();
      this.reappear();
    });
  }

  /** The path that a value had before any row was removed. */
  original(path: Path): Path {
    return this.removed.reduceRight(beforeRemoval, path);
  }

  isTouched(path: Path): boolean {
    return this.touched.has(JSON.stringify(this.original(path)));
  }

  /** The stored values at these paths have changed, and the form shows the new ones. */
  replaced(paths: readonly Path[]): void {
    const isKept = (path: Path) => !paths.some((it) => startsWith(path, it));
    this.removed.splice(0, this.removed.length, ...this.removed.filter(isKept));
    this.cleared.splice(0, this.cleared.length, ...this.cleared.filter(([path]) => isKept(path)));
    for (const [key, path] of this.touched) if (!isKept(path)) this.touched.delete(key);
    this.reappear();
  }

  private reappear(): void {
    for (const it of keyedInstances(this.form)) this.appeared.add(it.instanceId);
  }

  /** The form's data before any edit. */
  initial(): unknown {
    const data: unknown = JSON.parse(JSON.stringify(this.form._getState().initialData));
    for (const [path, value] of this.cleared) setValue(data, path, value);
    return data;
  }
}

/** The path that a value had before this row was removed. */
function beforeRemoval(path: Path, row: Path): Path {
  const last = row.length - 1;
  const isInList = startsWith(path, row.slice(0, last));
  const index = Number(path[last]);
  return isInList && index >= Number(row[last]) ? path.with(last, index + 1) : path;
}
