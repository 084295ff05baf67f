//! Nodes of the tree: their texts, and the elements that people know them by.

/// A node of the tree.
pub type Node<'a> = roxmltree::Node<'a, 'a>;

/// Namespace of the Zeebe extensions.
pub const ZEEBE: &str = "http://camunda.org/schema/zeebe/1.0";

/// All text directly inside an element (text and CDATA), without the spaces around it.
#[must_use]
pub fn text_of(node: Node<'_>) -> String {
    let text: String =
        node.children().filter(Node::is_text).filter_map(|child| child.text()).collect();
    text.trim().to_owned()
}

/// The node or the nearest element around it that has an id.
#[must_use]
pub fn nearest_element<'a>(node: Node<'a>) -> Option<Node<'a>> {
    node.ancestors().find(|ancestor| ancestor.has_attribute("id"))
}

/// The id of that element.
#[must_use]
pub fn nearest_id<'a>(node: Node<'a>) -> &'a str {
    nearest_element(node).and_then(|element| element.attribute("id")).unwrap_or_default()
}

/// Byte offsets of the line starts, to find the line of many nodes quickly.
#[derive(Debug)]
pub(crate) struct Lines {
    starts: Vec<usize>,
}

impl Lines {
    pub(crate) fn new(text: &str) -> Lines {
        let after_breaks = text.match_indices('\n').map(|(at, _)| at + 1);
        Lines { starts: std::iter::once(0).chain(after_breaks).collect() }
    }

    /// Line of a node, from 1.
    pub(crate) fn of(&self, node: Node<'_>) -> u32 {
        let at = node.range().start;
        u32::try_from(self.starts.partition_point(|start| *start <= at)).unwrap_or(u32::MAX)
    }
}
