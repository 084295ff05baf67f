//! Finds input mappings that look like a typo of a connector's input.
//!
//! An unknown input is no error as such: templates and users map helper variables beside the inputs.

use std::collections::BTreeMap;

use crate::limits::INPUT_SIMILARITY_MIN;

/// The first target that nothing reads and that resembles one of `inputs`, with that input.
pub(super) fn find<'a>(
    mappings: &'a BTreeMap<String, String>,
    inputs: &[&'a str],
) -> Option<(&'a str, &'a str)> {
    let mapped = mappings.iter().filter(|(_, source)| !source.trim().is_empty());
    mapped.map(|(target, _)| target.trim()).find_map(|target| {
        let root = target.split('.').next()?;
        // Below a known input, only a listed member can be misspelled.
        let (name, is_member) = if inputs.contains(&root) { (target, true) } else { (root, false) };
        let last = |path: &str| path.rsplit('.').next().unwrap_or(path).to_lowercase();
        let is_sibling = |it: &&str| match it.split_once('.') {
            Some((group, _)) => is_member && group == root,
            None => !is_member,
        };
        let similar = inputs.iter().copied().filter(is_sibling).find(|it| {
            strsim::normalized_damerau_levenshtein(&last(name), &last(it)) >= INPUT_SIMILARITY_MIN
        })?;
        let is_used = name == root && is_member
            || inputs.contains(&name)
            || mappings.contains_key(similar)
            || mappings
                .iter()
                .any(|(other, source)| other.trim() != target && source.contains(name));
        (!is_used).then_some((target, similar))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn suggestion(mappings: &[(&str, &str)]) -> Option<String> {
        let mappings = mappings.iter().map(|(a, b)| (a.to_string(), b.to_string())).collect();
        let inputs = ["url", "headers", "authentication", "authentication.scopes"];
        find(&mappings, &inputs).map(|(_, input)| input.to_owned())
    }

    #[test]
    fn a_typo_is_found_and_a_helper_is_not() {
        for (target, expected) in [
            ("header", Some("headers")),
            ("Headers.accept", Some("headers")),
            ("authentication.scope", Some("authentication.scopes")),
            ("authentication.scopes", None),
            ("authentication", None),
            ("headers.header", None),
            ("baseUrl", None),
        ] {
            assert_eq!(suggestion(&[(target, "x")]).as_deref(), expected, "{target}");
        }
        assert_eq!(suggestion(&[("header", "x"), ("url", "=header")]), None);
        assert_eq!(suggestion(&[("header", "")]), None);
    }
}
