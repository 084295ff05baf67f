/** Lets a dry run use the recorded result of an unchanged decision, whose variables may be unknown. */
import { withRequired } from "../decisions/inputs.ts";
import { readDecisions } from "../decisions/table.ts";

const parse = (xml: string): Element =>
  new DOMParser().parseFromString(xml, "text/xml").documentElement;

/** The content of an element, whatever its formatting. */
function contentOf(it: Element): unknown {
  const attributes = [...it.attributes]
    .map(({ name, value }) => `${name}=${value}`)
    .filter((text) => text !== "hitPolicy=UNIQUE");
  const content = it.children.length > 0 ? [...it.children].map(contentOf) : it.textContent?.trim();
  return [it.localName, attributes.sort(), content];
}

/** The decisions that give the same result in both files for any variables. */
export function unchangedDecisions(before: string, after: string): Set<string> {
  const parts = (xml: string) => [...parse(xml).children].filter((it) => it.localName !== "DMNDI");
  const [old, next] = [parts(before), parts(after)];
  const isEqual = (matches: (it: Element) => boolean) =>
    new Set([old, next].map((all) => JSON.stringify(all.filter(matches).map(contentOf)))).size ===
    1;
  // A decision service evaluates a decision again, with other inputs.
  const hasService = old.some((it) => it.localName === "decisionService");
  if (hasService || !isEqual((it) => it.localName !== "decision")) return new Set();
  const decisions = readDecisions(before);
  const changed = [...decisions.values(), ...readDecisions(after).values()].filter(
    ({ id }) => !isEqual((it) => it.id === id),
  );
  const names = changed.flatMap((it) => [it.id, it.variable]);
  const isAffected = (id: string) => {
    const text = old.find((it) => it.id === id)?.textContent ?? "";
    return names.some((name) => name === id || text.includes(name));
  };
  return new Set(
    [...decisions.keys()].filter((id) => ![...withRequired(id, decisions)].some(isAffected)),
  );
}

/**
 * Whether JSON text stands for one FEEL value only. Dates, times and durations are recorded as strings, and numbers
 * may be rounded.
 */
export const isExact = (json: string): boolean =>
  /^(true$|false$|"(?!P[-T\d]|function)\p{L})/u.test(json);

/** The variable that holds the recorded result of the decision at this index. */
export const resultVariable = (at: number): string => `skepRecordedResult${at}`;

export const isResultVariable = (name: string): boolean => /^skepRecordedResult\d+$/.test(name);

/** The file in which these decisions only return their `resultVariable`. */
export function withRecordedResults(xml: string, ids: readonly string[]): string {
  const root = parse(xml);
  const create = (tag: string) => root.ownerDocument.createElementNS(root.namespaceURI, tag);
  for (const decision of root.children) {
    const at = ids.indexOf(decision.id);
    if (at < 0) continue;
    const literal = create("literalExpression");
    literal.appendChild(create("text")).textContent = resultVariable(at);
    decision.replaceChildren(
      ...[...decision.children].filter((it) => it.localName === "variable"),
      literal,
    );
  }
  return new XMLSerializer().serializeToString(root);
}
