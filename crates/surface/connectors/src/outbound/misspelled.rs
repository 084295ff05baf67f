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
        let (name, similar) = resembled(target, inputs)?;
        let is_read =
            mappings.iter().any(|(other, source)| other.trim() != target && source.contains(name));
        (!is_read && !mappings.contains_key(similar)).then_some((target, similar))
    })
}

/// The unknown part of a target, and the input that it resembles. Below a known input, only a listed member counts.
fn resembled<'a>(target: &'a str, inputs: &[&'a str]) -> Option<(&'a str, &'a str)> {
    let root = target.split('.').next()?;
    let (name, group) = if inputs.contains(&root) { (target, Some(root)) } else { (root, None) };
    if inputs.contains(&name) {
        return None;
    }
    let last = |path: &str| path.rsplit('.').next().unwrap_or(path).to_lowercase();
    let mut siblings = inputs.iter().filter(|it| it.split_once('.').map(|it| it.0) == group);
    let similar = siblings.find(|it| {
        strsim::normalized_damerau_levenshtein(&last(name), &last(it)) >= INPUT_SIMILARITY_MIN
    })?;
    Some((name, similar))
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
