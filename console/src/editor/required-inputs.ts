/** Finds the built-in connectors that lack a required input, by the constraints of their element templates. */
import type { LintFinding } from "../api/schema.ts";
import json from "./connector-templates.json?raw";

interface Property {
  id?: string;
  label?: string;
  value?: string;
  constraints?: { notEmpty?: boolean };
  binding: { type: string; name?: string; source?: string };
  condition?: { allMatch: { property: string; oneOf: string[] }[] };
}

interface Template {
  id: string;
  name: string;
  properties: Property[];
}

const ZEEBE = "http://camunda.org/schema/zeebe/1.0";
const TEMPLATES: Template[] = JSON.parse(json);

/** An element's own extensions with this name, without those of the elements in a sub-process. */
function extensions(element: Element | null | undefined, name: string): Element[] {
  const own = [...(element?.children ?? [])].find((it) => it.localName === "extensionElements");
  return [...(own?.getElementsByTagNameNS(ZEEBE, name) ?? [])];
}

function settingOf(element: Element, { binding }: Property): string | undefined {
  const find = (tag: string, key: string, wanted: string | undefined, value: string) =>
    extensions(element, tag)
      .find((it) => it.getAttribute(key) === wanted)
      ?.getAttribute(value) ?? undefined;
  if (binding.type === "zeebe:input") return find("input", "target", binding.name, "source");
  if (binding.type === "zeebe:output") return find("output", "source", binding.source, "target");
  if (binding.type === "zeebe:property") return find("property", "name", binding.name, "value");
  return undefined;
}

/** A reusable credential has these inputs. */
const CREDENTIAL = /^(url$|authentication\.)/;

/** Whether a mapped context, such as `authentication`, may hold the input. Its content is unknown. */
const isInContext = (element: Element, { binding: { name = "" } }: Property): boolean =>
  extensions(element, "input").some((it) => {
    const target = it.getAttribute("target");
    return target === "authenticationConfiguration"
      ? CREDENTIAL.test(name)
      : name.startsWith(`${target}.`);
  });

function applies(element: Element, template: Template, { condition }: Property): boolean {
  return (condition?.allMatch ?? []).every(({ property: id, oneOf }) => {
    const other = template.properties.find((it) => it.id === id);
    if (!other || isInContext(element, other)) return false;
    const value = settingOf(element, other) ?? other.value ?? "";
    return oneOf.includes(value.replace(/^=\s*"(.*)"\s*$/, "$1"));
  });
}

/** The server validates the message of an event. */
const CHECKED = ["zeebe:input", "zeebe:output", "zeebe:property"];

function missing(element: Element): string[] {
  const id = element.getAttributeNS(ZEEBE, "modelerTemplate");
  const type = extensions(element, "taskDefinition")[0]?.getAttribute("type");
  const applied = TEMPLATES.find((it) => it.id === id);
  const template = applied ?? TEMPLATES.find((it) => type && it.properties[0]?.value === type);
  if (!template) return [];
  return template.properties.flatMap((property) => {
    const { label, binding, constraints, value } = property;
    if (!constraints?.notEmpty || !CHECKED.includes(binding.type)) return [];
    const setting = settingOf(element, property);
    if (!/^\s*=?\s*$/.test(setting ?? "") || !applies(element, template, property)) return [];
    // Without the template, a default may be the connector's own.
    if (isInContext(element, property) || (!applied && setting === undefined && value)) return [];
    const connector = `The connector "${template.name}"`;
    return applied || setting !== undefined
      ? `${connector} lacks its required input "${applied ? label : binding.name}".`
      : `${connector} has no mapping for its required input "${binding.name}". Map it, unless a process variable provides it.`;
  });
}

export function missingInputs(text: string): LintFinding[] {
  const xml = new DOMParser().parseFromString(text, "text/xml");
  return [...xml.querySelectorAll("[id]:has(> extensionElements)")].flatMap((element) =>
    missing(element).map((message) => {
      const at = text.indexOf(` id="${element.id}"`);
      return {
        severity: "warning",
        elementId: element.id,
        elementName: element.getAttribute("name") || null,
        line: at < 0 ? null : text.slice(0, at).split("\n").length,
        message,
      };
    }),
  );
}
