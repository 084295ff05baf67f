/** The differences between two BPMN files, by element. */
// @ts-expect-error the package has no types
import { diff } from "bpmn-js-differ";
// @ts-expect-error the package exports its types under another path
import { BpmnModdle } from "bpmn-moddle";

export type Kind = "added" | "removed" | "changed" | "moved";

export interface PropertyChange {
  name: string;
  before: string | undefined;
  after: string | undefined;
}

export interface ElementChange {
  id: string;
  kind: Kind;
  /** Its name, or for a flow without one, its ends. */
  label: string;
  /** The name of its tag, such as `serviceTask`. */
  type: string;
  properties: PropertyChange[];
}

type Ids = Record<string, unknown>;
type Index = ReadonlyMap<string, Element>;

/** Elements that are listed on their own, and not among the properties of their parent. */
const LISTED =
  /^(process|participant|lane|transaction|textAnnotation|association|group|data(Object|Store)Reference|sequenceFlow|messageFlow|task|subProcess|.*(Task|Event|Gateway|Activity|SubProcess))$/;
/** Children that repeat what the flows and lanes say. */
const REDUNDANT = ["incoming", "outgoing", "laneSet", "childLaneSet"];
/** The differ compares only the id in these references, but the name or code behind it decides what runs. */
const REFERENCES = ["messageRef", "signalRef", "errorRef", "escalationRef"];
/** The attributes that tell repeated extension elements apart. */
const IDENTIFYING: Record<string, string> = {
  input: "target",
  output: "target",
  header: "key",
  property: "name",
};

export async function processChanges(before: string, after: string): Promise<ElementChange[]> {
  const [old, next] = await Promise.all(
    [before, after].map((xml) => new BpmnModdle().fromXML(xml)),
  );
  const found: Record<"_changed" | "_layoutChanged", Ids> = diff(old.rootElement, next.rootElement);
  const [from, to] = [indexOf(before), indexOf(after)];
  const changes: ElementChange[] = [];
  for (const [id, element] of new Map([...from, ...to])) {
    if (!LISTED.test(element.localName)) continue;
    const [was, is] = [from.get(id), to.get(id)];
    const sides = [propertiesOf(was, from), propertiesOf(is, to)] as const;
    const properties = [...compare(...sides), ...reordered(...sides)];
    const has = (ids: Ids) => Object.hasOwn(ids, id);
    // The differ reports a change of a process at its pool, and the process is listed itself.
    const isChanged = has(found._changed) && !element.hasAttribute("processRef");
    // It omits the content of a new sub-process, so the ids tell what is added and removed.
    const kind: Kind | false = !was
      ? "added"
      : !is
        ? "removed"
        : properties.length > 0 || isChanged
          ? "changed"
          : has(found._layoutChanged) && "moved";
    const label = labelOf(element, is ? to : from);
    if (kind) changes.push({ id, kind, label, type: element.localName, properties });
  }
  return changes;
}

function indexOf(xml: string): Index {
  const document = new DOMParser().parseFromString(xml, "text/xml");
  const bpmn = document.documentElement.namespaceURI;
  const elements = [...document.querySelectorAll("[id]")].filter((it) => it.namespaceURI === bpmn);
  return new Map(elements.map((it) => [it.id, it]));
}

function labelOf(element: Element, index: Index): string {
  const name = element.getAttribute("name")?.trim();
  const ends = ["sourceRef", "targetRef"].flatMap(
    (it) => index.get(element.getAttribute(it) ?? "") ?? [],
  );
  const nameOf = (it: Element) => it.getAttribute("name")?.trim() || it.id;
  return name || ends.map(nameOf).join(" → ") || element.id;
}

/** The attributes and texts of an element and of its extensions, by path. */
function propertiesOf(element: Element | undefined, index: Index): Map<string, string> {
  const found = new Map<string, string>();
  const add = (path: readonly string[], value: string) => {
    let name = path.join(" › ");
    for (let number = 2; found.has(name); number += 1) name = `${path.join(" › ")} (${number})`;
    found.set(name, value);
  };
  const visit = (it: Element, path: readonly string[], isReferred = false) => {
    const size = found.size;
    for (const { name, localName, value } of it.attributes) {
      if (/^(id$|xmlns|xsi:)/.test(name) || name === IDENTIFYING[it.localName]) continue;
      const referred = !isReferred && REFERENCES.includes(name) && index.get(value);
      if (referred) visit(referred, [referred.localName], true);
      else add([...path, localName], value);
    }
    const text = it.children.length === 0 && it.textContent?.trim();
    if (text) add(path, text);
    for (const child of it.children) {
      const tag = child.localName;
      if ((LISTED.test(tag) && child.id) || REDUNDANT.includes(tag)) continue;
      const own = child.getAttribute(IDENTIFYING[tag] ?? "");
      visit(
        child,
        tag === "extensionElements" ? path : [...path, own ? `${tag} ${own}` : tag],
        isReferred,
      );
    }
    if (found.size === size && path.length > 0 && it.localName !== "extensionElements")
      add(path, "present");
  };
  if (!element) return found;
  add(["type"], element.localName);
  if (element.parentElement?.localName.endsWith("ubProcess"))
    add(["inside"], element.parentElement.id);
  visit(element, []);
  return found;
}

const compare = (
  before: ReadonlyMap<string, string>,
  after: ReadonlyMap<string, string>,
): PropertyChange[] =>
  [...new Set([...before.keys(), ...after.keys()])]
    .map((name) => ({ name, before: before.get(name), after: after.get(name) }))
    .filter((it) => it.before !== it.after);

/** A mapping can read the targets of earlier ones, so their order matters. */
function reordered(
  before: ReadonlyMap<string, string>,
  after: ReadonlyMap<string, string>,
): PropertyChange[] {
  return ["input", "output"].flatMap((tag) => {
    const pattern = new RegExp(`^ioMapping › ${tag} (.*) › source$`);
    const [was, is] = [before, after].map((side) =>
      [...side.keys()]
        .filter((it) => before.has(it) && after.has(it))
        .flatMap((it) => pattern.exec(it)?.[1] ?? [])
        .join(", "),
    );
    return was === is ? [] : { name: `ioMapping › order of ${tag}s`, before: was, after: is };
  });
}
