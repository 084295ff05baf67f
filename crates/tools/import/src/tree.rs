//! The scopes of a hierarchy, linked by their positions, and the variables of each.

use std::collections::BTreeMap;
use std::fmt::Display;

use serde::Serialize;
use serde_json::value::RawValue;
use skep_rest_model::hierarchy::{Hierarchy, HierarchyElement, RawObject};

use crate::cluster::to_json;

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

/// The document with these members, whose values are JSON text that stays as it is. `None` if there are none.
pub(crate) fn document(
    members: &BTreeMap<impl Serialize, impl Display>,
) -> serde_json::Result<Option<RawObject>> {
    if members.is_empty() {
        return Ok(None);
    }
    let members =
        Vec::from_iter(members.iter().map(|(name, value)| format!("{}:{value}", to_json(name))));
    RawValue::from_string(format!("{{{}}}", members.join(","))).map(RawObject).map(Some)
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
