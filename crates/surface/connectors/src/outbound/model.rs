//! Per-process data of outbound jobs: the secrets that each element may use, and the spellings of response headers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock};

use regex::Regex;

use super::agent::Agents;
use crate::secrets::Grants;

#[derive(Default)]
pub(super) struct Model {
    /// By element id.
    pub(super) grants: BTreeMap<String, Grants>,
    /// The header names that its output mappings, conditions and other expressions may read.
    pub(super) spellings: Arc<BTreeSet<String>>,

    pub(super) agents: Arc<Agents>,
}

impl Model {
    pub(super) fn read(xml: &str, process_id: &str) -> Self {
        let mappings = skep_bpmn::connectors::input_mappings(xml).into_iter();
        let own = mappings.filter(|((process, _), _)| process == process_id);
        Self {
            grants: own.map(|((_, element), mappings)| (element, Grants::of(&mappings))).collect(),
            spellings: Arc::new(spellings(xml).map(str::to_owned).collect()),
            agents: Arc::new(Agents::read(xml, process_id)),
        }
    }
}

/// The words of FEEL or XML that can name a header: those behind `headers`, in backticks, or with a hyphen.
pub(super) fn spellings(text: &str) -> impl Iterator<Item = &str> {
    static NAME: LazyLock<Regex> = LazyLock::new(|| {
        let behind = r#"(?:[hH]eaders(?:&#?\w+;|[\s.,\["])+|`)([\w-]+)"#;
        Regex::new(&format!(r"(?-u){behind}|(\w+(?:-\w+)+)")).expect("a valid pattern")
    });
    let names = NAME.captures_iter(text).filter_map(|it| Some(it.get(1).or(it.get(2))?.as_str()));
    names.filter(|it| it.contains(|it: char| it.is_ascii_uppercase()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_header_is_found_however_it_is_selected() {
        let xml = r#"<output name="DATE" source="=[r.headers.SOAPAction, h.`X-CSRF-Token`, get value(r.headers,
            &#34;DAV&#34;), get value(h, &quot;OData-EntityId&quot;), h.`x-id`]"/>"#;
        assert_eq!(
            spellings(xml).collect::<Vec<_>>(),
            ["SOAPAction", "X-CSRF-Token", "DAV", "OData-EntityId"]
        );
    }
}
