/** Strict parsers of typed dates and times. The viewer's own take any digits, and turn 2027-04-01 into another day. */

const UNITS = ["year", "month", "day"];

/** The order in which the browser's locale, and so the date picker, writes a date. */
export const dateOrder = (locale?: string): string[] =>
  new Intl.DateTimeFormat(locale)
    .formatToParts()
    .map((it) => it.type)
    .filter((it) => UNITS.includes(it));

/** A calendar date with a four-digit year, in ISO 8601 or in this order, as a local midnight. */
export function parseDate(text: string, order = dateOrder()): Date | undefined {
  const numbers = text.match(/\d+/g) ?? [];
  const units = numbers[0]?.length === 4 ? UNITS : order;
  const [year = "", month, day] = UNITS.map((it) => numbers[units.indexOf(it)]);
  if (numbers.length !== 3 || year.length !== 4 || /[a-z]/i.test(text)) return undefined;
  const date = new Date(Number(year), Number(month) - 1, Number(day));
  const exists = date.getMonth() === Number(month) - 1 && date.getDate() === Number(day);
  return exists && date.getFullYear() === Number(year) ? date : undefined;
}

/** The minute of the day of `14:30`, `2:30 pm` or `2 pm`. */
export function parseTime(text: string): number | undefined {
  const [, hour, minute, half] = /^\s*(\d\d?)(?:[:.](\d\d))?\s*([ap]m)?\s*$/i.exec(text) ?? [];
  if (!minute && !half) return undefined;
  const hours = half ? (Number(hour) % 12) + (/p/i.test(half) ? 12 : 0) : Number(hour);
  return hours * 60 + Number(minute ?? 0);
}
