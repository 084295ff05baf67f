/**
 * Keeps a BPMN or DMN file intact through bpmn.io's object model, and lists what cannot be kept.
 *
 * That model keeps extensions in namespaces that it does not know. It would drop comments, and unknown elements in
 * the namespaces that it knows.
 */

export interface Package {
  types: readonly {
    name: string;
    properties?: readonly { name: string; default?: unknown }[];
  }[];
}

const ZEEBE = "http://camunda.org/schema/zeebe/1.0";
const XMLNS = "http://www.w3.org/2000/xmlns/";
const XSI = "http://www.w3.org/2001/XMLSchema-instance";

/** Unknown Zeebe elements are in this namespace while the editor has them. */
const [KEPT_PREFIX, KEPT] = ["skep-kept", "urn:skep:kept"];

export function parseXml(text: string): Document {
  const xml = new DOMParser().parseFromString(text, "text/xml");
  const error = xml.querySelector("parsererror");
  if (error) throw new Error((error.querySelector("div") ?? error).textContent.trim());
  return xml;
}

export class RoundTrip {
  /** The text to import. */
  readonly input: string;
  readonly #original: Document;
  readonly #comments: Map<string, Comment[]>;

  constructor(text: string, zeebe: Package) {
    this.#original = parseXml(text);
    this.#comments = Map.groupBy(commentsOf(this.#original), anchorOf);
    this.input = hideUnknown(text, zeebe);
  }

  /** Completes a text that the editor has exported. In that, every `<` starts a tag. */
  output(exported: string): string {
    const comments = new Map(this.#comments);
    const take = (id: string, indent = "") => {
      const own = comments.get(id) ?? [];
      comments.delete(id);
      return own.map((it) => `${indent}<!--${it.data}-->\n`).join("");
    };
    const [, declaration = "", root = "", rest = ""] =
      /^(<\?xml[^>]*>\s*)?(<[^>]*>)(.*)$/s.exec(exported) ?? [];
    const namespace = root.includes(" xmlns:zeebe=") ? "" : ` xmlns:zeebe="${ZEEBE}"`;
    const body = rest
      .replace(new RegExp(`<(/?)${KEPT_PREFIX}:`, "g"), "<$1zeebe:")
      .replace(/^( *)<[^>]*? id="([^"]+)"/gm, (tag, indent, id) => take(id, indent) + tag);
    // These include the comments of elements that were deleted or got another id.
    const header = [...comments.keys()].map((id) => take(id)).join("");
    return declaration + header + root.replace(` xmlns:${KEPT_PREFIX}="${KEPT}"`, namespace) + body;
  }

  /** Describes the content of the original that is not in `output`. The writer omits the defaults of `packages`. */
  losses(output: string, packages: readonly Package[]): string[] {
    const defaults = new Set(
      packages
        .flatMap((it) => it.types)
        .flatMap((it) => it.properties ?? [])
        .filter((it) => it.default !== undefined)
        .map((it) => `${it.name.split(":").at(-1)}=${it.default}`),
    );
    const kept = new Map<string, number>();
    visit(parseXml(output), defaults, (key) => {
      kept.set(key, (kept.get(key) ?? 0) + 1);
      return true;
    });
    const losses: string[] = [];
    visit(this.#original, defaults, (key, description) => {
      const left = kept.get(key) ?? 0;
      kept.set(key, left - 1);
      if (left <= 0) losses.push(description);
      return left > 0;
    });
    return losses;
  }
}

function* commentsOf(xml: Document): Generator<Comment> {
  const walker = xml.createTreeWalker(xml, NodeFilter.SHOW_COMMENT);
  while (walker.nextNode()) yield walker.currentNode as Comment;
}

/** The id of the element that a comment is written before: the next one, or else the one around it. */
const anchorOf = (comment: Comment): string =>
  comment.nextElementSibling?.id || (comment.parentElement?.closest("[id]")?.id ?? "");

function hideUnknown(text: string, zeebe: Package): string {
  const xml = parseXml(text);
  const known = new Set(zeebe.types.map((it) => it.name.toLowerCase()));
  const unknown = [...xml.querySelectorAll("extensionElements > *")].filter(
    (it) => it.namespaceURI === ZEEBE && !known.has(it.localName.toLowerCase()),
  );
  if (unknown.length === 0) return text;
  xml.documentElement.setAttributeNS(XMLNS, `xmlns:${KEPT_PREFIX}`, KEPT);
  for (const element of unknown) {
    const hidden = xml.createElementNS(KEPT, `${KEPT_PREFIX}:${element.localName}`);
    for (const it of element.attributes) hidden.setAttributeNS(it.namespaceURI, it.name, it.value);
    hidden.append(...element.childNodes);
    element.replaceWith(hidden);
  }
  return new XMLSerializer().serializeToString(xml);
}

/** Gets a key that ignores prefixes, order and formatting. Returns whether to visit the node's content too. */
type Visitor = (key: string, description: string) => boolean;

const EXCERPT_CHARS = 40;

function excerpt(text: string): string {
  return JSON.stringify(text.length > EXCERPT_CHARS ? `${text.slice(0, EXCERPT_CHARS)}…` : text);
}

/** `100.0` is written as `100`. */
const canonical = (value: string) => (/^-?\d{1,15}\.\d+$/.test(value) ? Number(value) : value);

function visit(xml: Document, defaults: ReadonlySet<string>, visitor: Visitor): void {
  const walk = (parent: Document | Element, path: string, place: string) => {
    let text = "";
    for (const node of parent.childNodes) {
      if (node instanceof Text) text += node.data;
      else if (node instanceof Element) element(node, path, place);
      else if (node instanceof Comment) {
        visitor(`<!--${node.data}`, `the comment ${excerpt(node.data.trim())} in ${place}`);
      } else visitor(`<?${node.nodeName}`, `the declaration "${node.nodeName}" in ${place}`);
    }
    text = text.trim();
    if (text) visitor(`${path}#${text}`, `the text ${excerpt(text)} in ${place}`);
  };
  const element = (it: Element, parentPath: string, parentPlace: string) => {
    const name = `{${it.namespaceURI}}${it.localName}`;
    // A generated layout adds the ids of DMN requirements, so these do not identify them.
    const isIdentified = it.id !== "" && !it.localName.endsWith("Requirement");
    const path = isIdentified ? `${it.id}${name}` : `${parentPath}/${name}`;
    const isEmpty = !it.hasAttributes() && !it.firstElementChild && !it.textContent.trim();
    // An empty element of the standard, such as `<text/>`, says nothing.
    const isVoid = isEmpty && it.namespaceURI === xml.documentElement.namespaceURI;
    if (!isVoid && !visitor(path, `the element <${it.nodeName}> in ${parentPlace}`)) return;
    const place = it.id ? `"${it.id}"` : parentPlace;
    for (const { namespaceURI, localName, name, value } of it.attributes) {
      const isSyntax = namespaceURI === XMLNS || (namespaceURI === XSI && localName === "type");
      if (isSyntax || value === "" || defaults.has(`${name}=${value}`)) continue;
      const key = `${path}@{${namespaceURI}}${localName}=${canonical(value)}`;
      visitor(key, `the attribute ${name}=${excerpt(value)} in ${place}`);
    }
    walk(it, path, place);
  };
  walk(xml, "", "the file");
}
