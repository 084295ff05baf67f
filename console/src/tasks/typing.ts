/**
 * Finds typed text that is not the value of its field. When an input loses the focus, the viewer rounds a time, and drops
 * an invalid date or the search text of a dropdown. That happens too late to be seen by a user who submits the form.
 */
import { afterPaint } from "./paint.ts";
import { dateOrder, parseDate, parseTime } from "./typed-date.ts";

const DATE = ".fjs-datepicker input";
const TIME = ".fjs-timepicker input";
const SEARCH = ":is(.fjs-form-field-select, .fjs-form-field-taglist) input";
const NUMBER = ".fjs-form-field-number input";
const OPTION = ".flatpickr-day, .fjs-dropdownlist-item";

/** The viewer takes both a comma and a dot for the decimal separator. */
const GROUP_SEPARATOR = (1_000_000).toLocaleString().charAt(1);

interface Fault {
  input: HTMLInputElement;
  message: string;
}

const labelOf = (input: HTMLInputElement): string =>
  input.labels?.[0]?.textContent?.replace(/\*$/, "").trim() || "A field";

function meaning(input: HTMLInputElement, text: string): unknown {
  if (input.matches(DATE)) return parseDate(text)?.getTime();
  return input.matches(TIME) ? parseTime(text) : text.toLowerCase();
}

function advice(input: HTMLInputElement): string {
  if (input.matches(TIME)) return "Enter a time that the field offers";
  if (!input.matches(DATE)) return "Choose an option from its list";
  return `Enter a date that the field offers, as ${dateOrder().join(", ")} or like 2027-04-01`;
}

export class Typing {
  /** The text of each input since it was last left. */
  private readonly typed = new Map<HTMLInputElement, string>();
  /** The inputs whose text the viewer has replaced, with the message about it. */
  private readonly replaced = new Map<HTMLInputElement, string>();
  /** The date-time fields in which the user has entered something. */
  private readonly datetimes = new Set<Element>();
  /** The number inputs that got a thousands separator, or ignored a digit or a second separator. */
  private readonly numbers = new Map<HTMLInputElement, "grouped" | "cut">();

  constructor(
    private readonly container: HTMLElement,
    signal: AbortSignal,
  ) {
    const options = { capture: true, signal };
    container.addEventListener("input", (event) => this.onInput(event), options);
    for (const type of ["mousedown", "click", "keydown"]) {
      container.addEventListener(type, (event) => this.onPick(event), options);
    }
    container.addEventListener("input", (event) => this.onNumber(event), options);
    container.addEventListener("keypress", (event) => this.onNumber(event), { signal });
    const onLeave = ({ target }: Event) => afterPaint().then(() => this.compare(target));
    container.addEventListener("focusout", onLeave, options);
  }

  /** Why the form cannot be submitted now. A replaced text is reported once: the user has then seen the field. */
  faults(): Fault[] {
    for (const input of this.typed.keys()) this.compare(input);
    const faults = [...this.replaced].map(([input, message]) => ({ input, message }));
    this.replaced.clear();
    const add = (input: HTMLInputElement, problem: string) => {
      if (faults.every((it) => it.input !== input))
        faults.push({ input, message: `${labelOf(input)} ${problem}.` });
    };
    for (const input of this.inputs(this.container, NUMBER)) {
      if (!input.readOnly && Number.isNaN(Number(input.value))) add(input, "is not a number");
    }
    for (const [input, doubt] of this.numbers) {
      const is = `is the number ${Number(input.value)}`;
      if (doubt === "cut")
        add(input, `did not take all that you typed, and ${is}. Correct it, or submit again`);
      else if (/\.\d{3}/.test(input.value))
        add(input, `${is}. Type it without thousands separators, or submit again`);
    }
    this.numbers.clear();
    for (const field of this.datetimes) {
      const parts = this.inputs(field, `${DATE}, ${TIME}`);
      for (const input of parts.some((it) => it.value !== "") ? parts : []) {
        if (meaning(input, input.value) === undefined) add(input, "is incomplete");
      }
    }
    return faults.filter((it) => it.input.isConnected);
  }

  private inputs(parent: Element, selector: string): HTMLInputElement[] {
    const all = [...parent.querySelectorAll<HTMLInputElement>(selector)];
    return all.filter((it) => !it.closest(".flatpickr-calendar"));
  }

  private onInput({ target, isTrusted }: Event): void {
    if (!isTrusted || !(target instanceof HTMLInputElement)) return;
    if (!this.inputs(this.container, `${DATE}, ${TIME}, ${SEARCH}`).includes(target)) return;
    const picker = (target as { _flatpickr?: { config: { parseDate: unknown } } })._flatpickr;
    if (picker) picker.config.parseDate = (text: string) => parseDate(text);
    this.entered(target);
    this.typed.set(target, target.value.trim());
  }

  private onNumber(event: Event): void {
    const { target } = event;
    if (!(target instanceof HTMLInputElement && target.matches(NUMBER)) || target.readOnly) return;
    if (event instanceof KeyboardEvent) {
      const isCut = /^[\d.,]$/.test(event.key) && event.key !== GROUP_SEPARATOR;
      if (event.defaultPrevented && isCut) this.numbers.set(target, "cut");
    } else if (event instanceof InputEvent) {
      // Who deletes or replaces the text has looked at it.
      if (event.data === null || event.data === target.value) this.numbers.delete(target);
      if (event.data?.includes(GROUP_SEPARATOR)) this.numbers.set(target, "grouped");
    }
  }

  private onPick(event: Event): void {
    const { target } = event;
    if (!(target instanceof Element)) return;
    const part = target.closest(".fjs-datetime-subsection, .fjs-form-field");
    const isPick =
      event instanceof KeyboardEvent
        ? event.key === "Enter" && (target.matches(OPTION) || part?.querySelector(".focused"))
        : target.closest(OPTION);
    const input = part?.querySelector("input");
    if (isPick && input) this.entered(input);
  }

  private entered(input: HTMLInputElement): void {
    this.typed.delete(input);
    this.replaced.delete(input);
    const field = input.closest(".fjs-form-field-datetime");
    if (field) this.datetimes.add(field);
  }

  private compare(input: EventTarget | null): void {
    if (!(input instanceof HTMLInputElement) || input === document.activeElement) return;
    const text = this.typed.get(input);
    this.typed.delete(input);
    const meant = text && meaning(input, text);
    if (!text || (meant !== undefined && meant === meaning(input, input.value))) return;
    const now = input.value === "" ? "did not take it" : `now has "${input.value}"`;
    const message = `${labelOf(input)}: you typed "${text}", but the field ${now}. ${advice(input)}, or submit again.`;
    this.replaced.set(input, message);
  }
}
