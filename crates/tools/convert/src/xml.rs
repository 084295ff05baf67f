//! Reads the source's XML, and writes new Zeebe extension elements.

use skep_bpmn::CAMUNDA_7_NAMESPACES;
use skep_xml::{FileKind, Node, ZEEBE};

pub(crate) const BPMN: &str = "http://www.omg.org/spec/BPMN/20100524/MODEL";

pub(crate) const MODELER: &str = "http://camunda.org/schema/modeler/1.0";

/// The Modeler's name of Camunda 8, and the earliest version that has all that a conversion can write.
pub(crate) const PLATFORM: (&str, &str) = ("Camunda Cloud", "8.10.0");

/// Nothing for a file that a deployment rejects as XML. Lint then says why.
pub(crate) fn read(text: &str) -> Option<roxmltree::Document<'_>> {
    const KIND: FileKind = FileKind {
        construct: |_| String::new(),
        names: &[],
        instead_of_nesting: "",
        order: |one, other| one.0.cmp(&other.0),
    };
    skep_xml::read(text, &KIND).ok()
}

pub(crate) fn is_camunda_8(root: Node<'_>) -> bool {
    match root.attribute((MODELER, "executionPlatform")) {
        Some(platform) => platform == PLATFORM.0,
        None => root.descendants().any(|it| it.tag_name().namespace() == Some(ZEEBE)),
    }
}

/// Whether it is the namespace of Camunda 7's extensions for BPMN or DMN, or that of a fork.
pub(crate) fn is_camunda_7(namespace: Option<&str>) -> bool {
    namespace.is_some_and(|it| {
        it.ends_with("/schema/1.0/dmn") || CAMUNDA_7_NAMESPACES.iter().any(|known| known.0 == it)
    })
}

pub(crate) fn name<'a>(node: Node<'a>) -> &'a str {
    node.tag_name().name()
}

pub(crate) fn id<'a>(node: Node<'a>) -> &'a str {
    node.attribute("id").unwrap_or_default()
}

/// The child elements that have this name, in the namespace of their parent.
pub(crate) fn children<'a>(node: Node<'a>, name: &'static str) -> impl Iterator<Item = Node<'a>> {
    let namespace = node.tag_name().namespace().unwrap_or_default();
    node.children().filter(move |it| it.has_tag_name((namespace, name)))
}

pub(crate) fn child<'a>(node: Node<'a>, name: &'static str) -> Option<Node<'a>> {
    children(node, name).next()
}

/// The extension elements of Camunda 7 that have this name.
pub(crate) fn extensions<'a>(node: Node<'a>, name: &'static str) -> impl Iterator<Item = Node<'a>> {
    let all = children(node, "extensionElements").flat_map(|it| it.children());
    all.filter(move |it| is_camunda_7(it.tag_name().namespace()) && it.tag_name().name() == name)
}

/// An attribute without a namespace, unless it is blank.
pub(crate) fn attribute<'a>(node: Node<'a>, name: &str) -> Option<&'a str> {
    node.attribute(name).filter(|it| !it.trim().is_empty())
}

/// Escapes the text of an element. Quotes stay, because FEEL has many.
pub(crate) fn escaped_text(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

/// Escapes the value of an attribute. A parser would turn literal line breaks and tabs into spaces.
pub(crate) fn escaped_attribute(text: &str) -> String {
    let entities = [('"', "&#34;"), ('\n', "&#10;"), ('\r', "&#13;"), ('\t', "&#9;")];
    entities.into_iter().fold(escaped_text(text), |text, (it, entity)| text.replace(it, entity))
}

/// A new element in the Zeebe namespace.
#[derive(Clone, Debug)]
pub(crate) struct Zeebe {
    pub(crate) name: &'static str,
    attributes: Vec<(&'static str, String)>,
    children: Vec<Zeebe>,
}

impl Zeebe {
    pub(crate) fn new(name: &'static str) -> Self {
        Self { name, attributes: Vec::new(), children: Vec::new() }
    }

    pub(crate) fn with(self, name: &'static str, value: impl Into<String>) -> Self {
        self.with_some(name, Some(value))
    }

    pub(crate) fn with_some(
        mut self,
        name: &'static str,
        value: Option<impl Into<String>>,
    ) -> Self {
        self.attributes.extend(value.map(|it| (name, it.into())));
        self
    }

    pub(crate) fn containing(mut self, children: impl IntoIterator<Item = Zeebe>) -> Self {
        self.children.extend(children);
        self
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.attributes.is_empty() && self.children.is_empty()
    }

    pub(crate) fn merge(&mut self, other: Self) {
        self.attributes.extend(other.attributes);
        self.children.extend(other.children);
    }

    /// Appends it after `line`, which is a line break with the indentation. Each level adds `step`.
    pub(crate) fn write(&self, out: &mut String, prefix: &str, line: &str, step: &str) {
        let name = self.name;
        *out += &format!("{line}<{prefix}:{name}");
        for (key, value) in &self.attributes {
            *out += &format!(" {key}=\"{}\"", escaped_attribute(value));
        }
        if self.children.is_empty() {
            return *out += " />";
        }
        out.push('>');
        self.children.iter().for_each(|it| it.write(out, prefix, &format!("{line}{step}"), step));
        *out += &format!("{line}</{prefix}:{name}>");
    }
}
