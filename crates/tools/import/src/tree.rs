//! The links between the elements of a hierarchy, by their positions.

use std::collections::BTreeMap;

use serde_json::value::RawValue;
use skep_rest_model::hierarchy::{Hierarchy, HierarchyElement, RawObject};

pub(crate) struct Node<'a> {
    pub(crate) element: &'a HierarchyElement,
    /// Its flow scope; `None` for a process instance.
    pub(crate) scope: Option<usize>,
    /// Its process instance, which may be itself.
    pub(crate) instance: usize,
    pub(crate) variables: BTreeMap<String, &'a RawValue>,
}

/// The members of a document. The cluster rejects one that is no object.
pub(crate) fn members(document: Option<&RawObject>) -> BTreeMap<String, &RawValue> {
    document.and_then(|it| serde_json::from_str(it.0.get()).ok()).unwrap_or_default()
}

/// One node for each element. A parent precedes its children.
pub(crate) fn nodes(hierarchy: &Hierarchy) -> Vec<Node<'_>> {
    let (mut nodes, mut by_key) = (Vec::<Node<'_>>::new(), BTreeMap::<&str, usize>::new());
    for (at, element) in hierarchy.elements.iter().enumerate() {
        let parent = by_key.get(element.parent_key.as_str()).copied();
        let scope = parent.filter(|_| element.process.is_none());
        let instance = scope.map_or(at, |scope| nodes[scope].instance);
        nodes.push(Node {
            element,
            scope,
            instance,
            variables: members(element.variables.as_ref()),
        });
        by_key.insert(&element.key, at);
    }
    nodes
}
