/** A condition on a variable, as it is typed and as the API takes it. `skep list --where` has the same syntax. */
import { fault } from "../json.ts";

export interface VariableFilter {
  /** A name, or a path like `customer.id`. */
  name: string;
  value: unknown;
}

const SHAPE = /^\s*(?:`([^`]+)`|([^`=!~<>]*[^\s`=!~<>]))\s*(!=|>=|<=|==|=|>|<|~)\s*(\S.*?)\s*$/s;
const ORDERS: Record<string, string> = { ">": "$gt", ">=": "$gte", "<": "$lt", "<=": "$lte" };
const ODD_NAME = /[[\]()*"']|^\$?\.|\.\.|\.$|^not\s/;
const TWO_CONDITIONS = /^[^"{[].*?( and | or |&&|\|\||,).*[=!<>~]/is;
const USAGE = "write a name, one of = != < <= > >= ~, and a value, like amount >= 10";

/** Whether it is meant as a condition, be it a correct one or not. */
export const looksLikeCondition = (text: string): boolean => SHAPE.test(text);

/** The condition that a variable has this value. */
export const equality = (name: string, json: string): string =>
  `${ODD_NAME.test(name) || /[=!~<>]/.test(name) ? `\`${name}\`` : name} = ${json}`;

/** Reads `total >= 30`, `customer.id != C7` or `address ~ Berlin`; a string says what is wrong with it. */
export function parseCondition(text: string): VariableFilter | string {
  const [, quoted, plain, operator, value] = SHAPE.exec(text) ?? [];
  const name = quoted ?? plain;
  if (name === undefined || operator === undefined || value === undefined) return USAGE;
  if (/^[=!<>~]/.test(value)) return USAGE;
  if (plain !== undefined && ODD_NAME.test(plain))
    return "write a path like customer.id or items.0.sku, and any other name in backticks";
  if (TWO_CONDITIONS.test(value))
    return "add each condition by itself, or put the value in double quotes";
  if (/^'.*'$/s.test(value)) return "write a string without quotes, or in double quotes";
  const json = fault(value) ? JSON.stringify(value.trim()) : value.trim();
  if (value.startsWith('"') && json !== value)
    return 'close the double quotes, and write one inside them as \\"';
  const isString = json.startsWith('"');
  if (operator === "~")
    return { name, value: { $like: `*${escaped(isString ? JSON.parse(json) : value)}*` } };
  const order = ORDERS[operator];
  if (order !== undefined) {
    const hasOrder = json === value ? /^["\d-]/.test(json) : /^\d{4}-\d\d-\d\d/.test(value);
    return hasOrder
      ? { name, value: { [order]: json } }
      : "compare with a number, a date like 2026-01-31, or a string in double quotes";
  }
  // Nobody types quotes around an order number: `4711` means the number and the string.
  const both = isString ? [json] : [json, JSON.stringify(value)];
  if (operator === "!=") return { name, value: { $notIn: both } };
  return { name, value: isString ? json : { $in: both } };
}

/** Stars, question marks and backslashes that stand for themselves. */
export const escaped = (text: string): string => text.replace(/[\\*?]/g, (sign) => `\\${sign}`);
