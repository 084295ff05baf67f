/** Decision tables as a DMN file has them. */

export interface DecisionTable {
  hitPolicy: string;
  inputs: { id: string; label: string; expression: string }[];
  outputs: { id: string; label: string }[];
  rules: { id: string; inputs: string[]; outputs: string[]; note: string }[];
}

export interface Decision {
  id: string;
  name: string;
  /** The name under which other decisions read its result, besides its ID. */
  variable: string;
  /** The IDs of its required decisions. */
  requires: string[];
  table?: DecisionTable;
  expression?: string;
}

export function readDecisions(xml: string): Map<string, Decision> {
  const document = new DOMParser().parseFromString(xml, "text/xml");
  const decisions = [...document.querySelectorAll("decision")].map((it): Decision => {
    const id = it.getAttribute("id") ?? "";
    const [table] = children(it, "decisionTable");
    const [literal] = children(it, "literalExpression");
    return {
      id,
      name: it.getAttribute("name") ?? id,
      variable: children(it, "variable")[0]?.getAttribute("name") ?? id,
      requires: children(it, "informationRequirement")
        .flatMap((requirement) => children(requirement, "requiredDecision"))
        .map((required) => required.getAttribute("href")?.split("#").at(-1) ?? ""),
      ...(table && { table: readTable(table) }),
      ...(literal && { expression: text(literal) }),
    };
  });
  return new Map(decisions.map((it) => [it.id, it]));
}

function readTable(table: Element): DecisionTable {
  return {
    hitPolicy: [
      table.getAttribute("hitPolicy") ?? "UNIQUE",
      table.getAttribute("aggregation") ?? "",
    ]
      .join(" ")
      .trim(),
    inputs: children(table, "input").map((it) => ({
      id: it.getAttribute("id") ?? "",
      label: it.getAttribute("label") || text(children(it, "inputExpression")[0]),
      expression: text(children(it, "inputExpression")[0]),
    })),
    outputs: children(table, "output").map((it) => ({
      id: it.getAttribute("id") ?? "",
      label: it.getAttribute("label") || it.getAttribute("name") || "result",
    })),
    rules: children(table, "rule").map((it) => ({
      id: it.getAttribute("id") ?? "",
      inputs: children(it, "inputEntry").map(text),
      outputs: children(it, "outputEntry").map(text),
      note: children(it, "description")[0]?.textContent ?? "",
    })),
  };
}

const children = (it: Element, name: string): Element[] =>
  [...it.children].filter((child) => child.localName === name);

const text = (it: Element | undefined): string =>
  (it && children(it, "text")[0]?.textContent?.trim()) || "";
