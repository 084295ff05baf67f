/**
 * Values of variables are JSON texts, and stay texts: a number may have more digits than JavaScript's, and what
 * is shown, copied and sent back must be what was stored.
 */

const TOKEN = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g;

/** The same value on several lines. */
export function pretty(json: string, indent = "  "): string {
  let [out, depth] = ["", 0];
  const line = () => `\n${indent.repeat(depth)}`;
  let before = "";
  for (const [token] of json.matchAll(TOKEN)) {
    if (token === "}" || token === "]") {
      depth = Math.max(0, depth - 1);
      if (before !== "{" && before !== "[") out += line();
    } else if (before === "{" || before === "[") {
      out += line();
    }
    out += token;
    if (token === "{" || token === "[") depth += 1;
    if (token === ",") out += line();
    if (token === ":") out += " ";
    before = token;
  }
  return out;
}

/** Whether two texts differ at most in whitespace, or are both absent. */
export const isSameJson = (one: string | undefined, other: string | undefined): boolean =>
  one === other || (one !== undefined && other !== undefined && pretty(one) === pretty(other));

/** What is wrong with a text that should be JSON. */
export function fault(text: string): string | undefined {
  if (text.trim() === "") return 'A value is missing. An empty text is "", nothing is null.';
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    const hint =
      /^[^\d\s"'[{tfn-]/.test(text.trim()) || /^[a-z]/i.test(text.trim())
        ? " Texts stand in quotes."
        : "";
    return `This is no JSON: ${(error as Error).message}.${hint}`;
  }
}

/** The same for variables, which are the members of an object. */
export const objectFault = (text: string): string | undefined =>
  fault(text) ??
  (text.trim().startsWith("{") ? undefined : 'Variables are an object: {"total": 30}');

/** An object whose values are JSON texts already. */
export const object = (members: Iterable<readonly [name: string, json: string]>): string =>
  `{${[...members].map(([name, json]) => `${JSON.stringify(name)}:${json}`).join(",")}}`;

/** A further string member for the text of an object, with its comma; empty without a value. */
export const member = (name: string, value: string | undefined): string =>
  value ? `,${JSON.stringify(name)}:${JSON.stringify(value)}` : "";

/** The members of an object or the items of an array, each as JSON text. Empty for a scalar. */
export function children(json: string): Map<string, string> {
  const found = new Map<string, string>();
  const isArray = json.trimStart().startsWith("[");
  let [depth, start, name] = [0, 0, ""];
  for (const { 0: token, index } of json.matchAll(TOKEN)) {
    const closes = token === "}" || token === "]";
    if (depth === 1 && (closes || token === "," || token === ":")) {
      const text = json.slice(start, index).trim();
      if (token === ":") name = JSON.parse(text);
      else if (text !== "") found.set(isArray ? String(found.size) : name, text);
      start = index + 1;
    }
    if (closes) depth -= 1;
    if (token === "{" || token === "[") {
      depth += 1;
      if (depth === 1) start = index + 1;
    }
  }
  return found;
}

/** The same JSON text for equal values, whatever the order of their members. */
export function canonical(json: string): string {
  const members = [...children(json)].map(([name, it]) => [name, canonical(it)] as const);
  if (json.startsWith("[")) return `[${members.map(([, it]) => it)}]`;
  return json.startsWith("{")
    ? object(members.sort(([one], [other]) => (one < other ? -1 : 1)))
    : json;
}

const NUMBER = /^-?(\d+)(?:\.(\d+))?(?:e[+-]?\d+)?$/i;

const significantDigits = (number: string): string | undefined =>
  NUMBER.exec(number)
    ?.slice(1)
    .join("")
    .replace(/^0+|0+$/g, "");

/** Whether the text is a number that a JavaScript number would round. */
export function isInexact(text: string): boolean {
  const digits = significantDigits(text);
  return digits !== undefined && digits !== significantDigits(String(Number(text)));
}

/** The numbers in a JSON text that JavaScript would round. */
export const inexactNumbers = (json: string): string[] =>
  (json.match(TOKEN) ?? []).filter(isInexact);
