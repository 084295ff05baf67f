//! The filters of tools, resources and prompts. A mistake in one is an error, so that it never allows more.

use serde_json::Value;

use crate::outbound::connector::input::{Input, invalid};

/// The filters of both modes apply in each.
const GROUPS: [&str; 2] = ["toolModeFilters", "standaloneModeFilters"];

/// Parts of the names that a model may give to a filter.
const WORDS: [&str; 7] = ["filter", "includ", "exclud", "allow", "deny", "whitelist", "blacklist"];

/// By the name of a tool or prompt, or the URI of a resource.
#[derive(Default)]
pub(super) struct Filter {
    /// A name has to be in each of these lists.
    included: Vec<Vec<String>>,
    excluded: Vec<String>,
}

/// `None` if the model does not set it. A variable that is missing gives null, which must not mean the same.
fn list(input: &Input, names: [&str; 3]) -> Result<Option<Vec<String>>, String> {
    let (mut value, mut path) = (input.get("data.connectorMode"), "data.connectorMode".to_owned());
    for name in names {
        let Some(member) = value.get(name).filter(|it| it.as_str() != Some("")) else {
            return Ok(None);
        };
        path = format!("{path}.{name}");
        if member.is_null() {
            return Err(format!(
                "the input '{path}' is null; set it, or remove it to filter nothing"
            ));
        }
        value = member;
    }
    let text = |it: &Value| it.as_str().map(str::to_owned);
    match value.as_array().and_then(|it| it.iter().map(text).collect::<Option<Vec<_>>>()) {
        None => Err(invalid(&path, "a list of strings, such as =[\"search\"]")),
        Some(list) if list.is_empty() && names[2] == "included" => {
            Err(format!("the input '{path}' is empty; add a name, or remove it to include all"))
        }
        list => Ok(list),
    }
}

impl Filter {
    /// `subject` is `tools`, `resources` or `prompts`.
    pub(super) fn read(input: &Input, subject: &str) -> Result<Self, String> {
        let mut filter = Self::default();
        for group in GROUPS {
            filter.included.extend(list(input, [group, subject, "included"])?);
            filter.excluded.extend(list(input, [group, subject, "excluded"])?.unwrap_or_default());
        }
        Ok(filter)
    }

    pub(super) fn allows(&self, name: &str) -> bool {
        let has = |list: &[String]| list.iter().any(|it| it == name);
        self.included.iter().all(|it| has(it)) && !has(&self.excluded)
    }
}

/// Rejects a filter outside of `data`, which no job fetches, unless another input mapping reads it.
pub(super) fn reject_misplaced(mappings: &[(String, String)]) -> Result<(), String> {
    for (target, source) in mappings {
        let (variable, name) =
            (target.trim().split('.').next().unwrap_or_default(), target.to_lowercase());
        let is_filter = WORDS.into_iter().any(|it| name.contains(it)) && !source.trim().is_empty();
        let is_read = || mappings.iter().any(|it| it.0 != *target && it.1.contains(variable));
        if is_filter && variable != "data" && !is_read() {
            return Err(format!(
                "the input '{target}' has no effect; filter with 'data.connectorMode.toolModeFilters.tools.included' \
                 or '.excluded'"
            ));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn read(mode: Value) -> Result<Filter, String> {
        Filter::read(&Input(json!({"data": {"connectorMode": mode}})), "tools")
    }

    #[test]
    fn the_filters_of_both_modes_apply() {
        let filter = read(json!({
            "toolModeFilters": {"tools": {"included": ["a", "b", "c"], "excluded": []}},
            "standaloneModeFilters": {"tools": {"included": ["a", "b", "d"], "excluded": ["b"]}},
        }));
        let filter = filter.unwrap();
        assert_eq!(["a", "b", "c", "d"].map(|it| filter.allows(it)), [true, false, false, false]);
        assert!(read(json!({"toolModeFilters": {"tools": {"included": ""}}})).unwrap().allows("a"));
    }

    #[test]
    fn a_filter_without_a_value_allows_nothing() {
        for (filters, part) in [
            (json!(null), "toolModeFilters' is null"),
            (json!({"tools": {"included": null}}), "included' is null"),
            (json!({"tools": {"excluded": null}}), "excluded' is null"),
            (json!({"tools": {"included": []}}), "is empty"),
            (json!({"tools": {"excluded": "a"}}), "a list of strings"),
        ] {
            let error = read(json!({"toolModeFilters": filters})).err().unwrap();
            assert!(error.contains(part), "{error}");
        }
    }

    #[test]
    fn a_filter_beside_data_has_to_be_read_by_a_mapping() {
        let mappings =
            [("allowed", "=[\"a\"]"), ("data.connectorMode.toolModeFilters", "=allowed")];
        let mappings = mappings.map(|(target, source)| (target.to_owned(), source.to_owned()));
        assert_eq!(reject_misplaced(&mappings), Ok(()));
        assert!(reject_misplaced(&mappings[..1]).unwrap_err().contains("'allowed' has no effect"));
    }
}
