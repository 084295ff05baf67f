//! What BPMN files call their elements.

use skep_xml::FileKind;
pub(crate) use skep_xml::{Node, ZEEBE, text_of};

/// Namespace of BPMN 2.0 models.
pub(crate) const BPMN: &str = "http://www.omg.org/spec/BPMN/20100524/MODEL";

/// How BPMN files are spoken of.
pub(crate) const BPMN_FILE: FileKind = FileKind {
    construct: construct_of,
    names: &["name"],
    instead_of_nesting: "call activities",
    order: |(_, one), (_, other)| {
        (one.line, &one.element_id, &one.construct).cmp(&(
            other.line,
            &other.element_id,
            &other.construct,
        ))
    },
};

/// Whether this is the element `name` of the BPMN namespace.
pub(crate) fn is_bpmn(node: Node<'_>, name: &str) -> bool {
    node.is_element() && node.tag_name().namespace() == Some(BPMN) && node.tag_name().name() == name
}

/// Children in the BPMN namespace.
pub(crate) fn bpmn_children<'a>(node: Node<'a>) -> impl Iterator<Item = Node<'a>> {
    node.children().filter(|child| child.tag_name().namespace() == Some(BPMN))
}

/// The first child that is the element `name` of the BPMN namespace.
pub(crate) fn bpmn_child<'a>(node: Node<'a>, name: &str) -> Option<Node<'a>> {
    node.children().find(|child| is_bpmn(*child, name))
}

pub(crate) fn has_child(node: Node<'_>, name: &str) -> bool {
    bpmn_child(node, name).is_some()
}

/// The `bpmn:extensionElements` of an element.
pub(crate) fn extension_lists<'a>(node: Node<'a>) -> impl Iterator<Item = Node<'a>> {
    node.children().filter(|child| is_bpmn(*child, "extensionElements"))
}

/// The Zeebe extension elements of an element that have this name.
pub(crate) fn extensions<'a>(node: Node<'a>, name: &'static str) -> impl Iterator<Item = Node<'a>> {
    extension_lists(node).flat_map(zeebe_children).filter(move |it| it.tag_name().name() == name)
}

/// Child elements in the Zeebe namespace.
pub(crate) fn zeebe_children<'a>(node: Node<'a>) -> impl Iterator<Item = Node<'a>> {
    node.children().filter(|child| child.tag_name().namespace() == Some(ZEEBE))
}

/// The name of an element as people write it, whatever prefix the file uses.
pub(crate) fn construct_of(node: Node<'_>) -> String {
    let name = node.tag_name().name();
    match node.tag_name().namespace() {
        Some(BPMN) => format!("bpmn:{name}"),
        Some(ZEEBE) => format!("zeebe:{name}"),
        _ => name.to_owned(),
    }
}
