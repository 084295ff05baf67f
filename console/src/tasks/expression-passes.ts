/**
 * Replaces the viewer's guard against loops of expression fields. That one computes each field once per edit, so a field
 * that reads another keeps a stale value if it is computed first.
 */
import type { Form } from "@bpmn-io/form-js-viewer";
import { afterPaint } from "./paint.ts";

/** How often one field is computed after an edit. Only fields that read each other reach it. */
const PASSES_MAX = 16;
/** A few seconds. */
const ROUNDS_MAX = 100;

export class ExpressionPasses {
  static readonly $inject = ["eventBus"];
  private readonly passes = new Map<unknown, number>();
  private last: unknown;

  constructor(events: Pick<Form, "on">) {
    events.on("field.updated", ({ shouldNotRecompute }: { shouldNotRecompute?: boolean }) => {
      if (!shouldNotRecompute) this.reset();
    });
    for (const type of ["import.done", "reset"]) events.on(type, () => this.reset());
  }

  /** Whether the field may write its new value. Its own last value is no reason to compute it again. */
  registerExpressionExecution(field: unknown): boolean {
    const passes = this.passes.get(field) ?? 0;
    if (field === this.last || passes === PASSES_MAX) return false;
    this.passes.set(field, passes + 1);
    this.last = field;
    return true;
  }

  reset(): void {
    this.passes.clear();
    this.last = undefined;
  }
}

export const EXPRESSION_MODULE = { expressionLoopPreventer: ["type", ExpressionPasses] };

/** Waits until the fields' effects change the data no more. Each step of a chain takes a frame. */
export async function settled(form: Form): Promise<void> {
  for (let round = 0; round < ROUNDS_MAX; round += 1) {
    const { data } = form._getState();
    await afterPaint();
    await afterPaint();
    if (data === form._getState().data) return;
  }
  throw new Error("The form's values keep changing. Check its expressions for a loop.");
}
