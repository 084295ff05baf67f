/**
 * Adapts the viewer's date-time field. The built-in one rewrites its value whenever it is drawn or loses the focus: it
 * rounds to the field's interval, changes the offset, and clears a date that the picker does not offer. It also knows
 * only the browser's time zone, so it gets and returns wall-clock times without an offset.
 */
import { Datetime, type Form, type FormFields } from "@bpmn-io/form-js-viewer";
import { zoneChanges } from "../zone.ts";
import { afterPaint } from "./paint.ts";
import { fromWall, toWall } from "./zoned-time.ts";

/** The viewer's default, in minutes. */
const DEFAULT_INTERVAL = 15;
const OPTIONS = ".flatpickr-day, .fjs-dropdownlist-item";

/** The picker dispatches events of its own, which are not trusted. */
function isEdit(event: Event, target: Element): boolean {
  if (event instanceof KeyboardEvent) return event.key === "Enter";
  return event.type === "input" ? event.isTrusted : target.closest(OPTIONS) !== null;
}

/** The minute of the day of a wall-clock time; NaN without one. */
function minuteOf(wall: unknown): number {
  const [, hours, minutes] = /(\d\d):(\d\d)$/.exec(String(wall)) ?? [];
  return Number(hours) * 60 + Number(minutes);
}

interface Picker {
  props: { time: number; setTime: (time: number) => void; setDate: (date: Date) => void };
}

/**
 * The viewer reads the time from a `Date`, which moves one that the browser's own zone skips for daylight saving. Then its
 * pickers are corrected.
 */
function keepSkippedTime(field: ReturnType<typeof Datetime>, wall: string): void {
  const [time, read] = [minuteOf(wall), new Date(wall)];
  if (Number.isNaN(time + read.getTime()) || read.getHours() * 60 + read.getMinutes() === time)
    return;
  const [{ props: date }, , { props: clock }]: [Picker, unknown, Picker] =
    field.props.children[0].props.children;
  const { setDate } = date;
  clock.time = time;
  date.setDate = (day) => {
    setDate(day);
    clock.setTime(time);
  };
}

/**
 * The viewer commits a typed time in an effect after its input has lost the focus. A tap that removes a row would come
 * first, and the time would be shown but not stored. So that click waits.
 */
function commitBeforeRowRemoval(container: HTMLElement, signal: AbortSignal): void {
  let commit: Promise<void> | undefined;
  const onLeave = ({ target }: Event) => {
    if (!(target instanceof Element && target.closest(".fjs-form-field-datetime"))) return;
    const own = afterPaint()
      .then(afterPaint)
      .then(() => {
        if (commit === own) commit = undefined;
      });
    commit = own;
  };
  const onClick = (event: Event) => {
    const { target } = event;
    const button = target instanceof Element && target.closest(".fjs-repeat-row-remove");
    if (!commit || !(button instanceof HTMLElement)) return;
    event.stopImmediatePropagation();
    commit.then(() => button.click());
  };
  container.addEventListener("focusout", onLeave, { capture: true, signal });
  container.addEventListener("click", onClick, { capture: true, signal });
}

export function registerDatetimeField(
  form: Form,
  container: HTMLElement,
  signal: AbortSignal,
): void {
  commitBeforeRowRemoval(container, signal);
  /** The DOM IDs of the fields in which the user has typed or picked something. */
  const edited = new Set<string>();
  const onAction = (event: Event) => {
    const { target } = event;
    if (!(target instanceof Element) || !isEdit(event, target)) return;
    const input = target.closest(".fjs-form-field-datetime")?.querySelector("input");
    if (input) edited.add(input.id.replace(/-(date|time)$/, ""));
  };
  for (const type of ["input", "keydown", "mousedown", "click"]) {
    container.addEventListener(type, onAction, { capture: true, signal });
  }
  // Both put other values into the same inputs.
  for (const type of ["reset", "repeatRenderManager.remove"]) form.on(type, () => edited.clear());
  const redraw = () => {
    edited.clear();
    form._setState({});
  };
  zoneChanges.addEventListener("change", redraw, { signal });

  /** The DOM IDs of the fields that had a time between two intervals. They show and accept any minute. */
  const exact = new Set<string>();

  function Field(props: Parameters<typeof Datetime>[0]) {
    const { field, domId, value } = props;
    const hasTime = field.subtype !== "date";
    const wall = hasTime && typeof value === "string" ? toWall(value) : value;
    if (minuteOf(wall) % (field.timeInterval ?? DEFAULT_INTERVAL) > 0) exact.add(domId);
    const drawn = Datetime({
      ...props,
      value: wall,
      field: {
        ...field,
        timeSerializingFormat: "no_timezone",
        ...(exact.has(domId) && { timeInterval: 1 }),
      },
      onChange: ({ value: entered }: { value: string | null }) => {
        if (!edited.has(domId) || entered === wall) return;
        props.onChange({
          value: hasTime && entered ? fromWall(entered, field.timeSerializingFormat) : entered,
        });
      },
    });
    if (field.subtype === "datetime") keepSkippedTime(drawn, wall);
    return drawn;
  }

  const fields = form.get("formFields") as FormFields;
  fields.register("datetime", Object.assign(Field, { config: Datetime.config }));
}
