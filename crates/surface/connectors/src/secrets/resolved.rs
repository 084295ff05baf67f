//! The values that the gateway has put in place of `camunda.secrets.NAME`.

use std::collections::BTreeMap;

use serde_json::{Map, Value};
use skep_bpmn::connectors::SECRETS_HEADER;
use skep_bpmn::secrets::ROOT;
use skep_feel::Expression;

use super::Mask;
use super::grants::path_of;

impl Mask {
    /// Adds the values of the secret references in a job's input.
    pub(crate) fn add_resolved(
        &mut self,
        headers: &BTreeMap<String, String>,
        inputs: &Map<String, Value>,
        mappings: &[(String, String)],
    ) -> Result<(), String> {
        let Some(header) = headers.get(SECRETS_HEADER) else { return Ok(()) };
        let invalid = || format!("the header {SECRETS_HEADER} does not match the input");
        let ranges: Vec<(Vec<String>, usize, usize)> =
            serde_json::from_str(header).map_err(|_| invalid())?;
        let named = references(mappings);
        for (path, start, end) in ranges {
            let secret = text_at(inputs, &path).and_then(|it| it.get(start..end));
            let secret = secret.ok_or_else(invalid)?;
            // The header has no names, so each that the model has in this field counts.
            let names = named.iter().filter(|it| path.starts_with(&it.0)).map(|it| it.1.as_str());
            names.chain([""]).for_each(|name| self.add_named(name, secret));
        }
        Ok(())
    }
}

/// The path of a field and the name of a secret, for each reference in an element's input mappings.
fn references(mappings: &[(String, String)]) -> Vec<(Vec<String>, String)> {
    let mut found = Vec::new();
    for (target, source) in mappings.iter().filter(|it| it.1.contains("secrets")) {
        let Some(Ok(expression)) = source.trim_start().strip_prefix('=').map(Expression::parse)
        else {
            continue;
        };
        for leaf in expression.leaves() {
            let path = [path_of(target), leaf.path].concat();
            for variable in leaf.variables {
                if let [root, store, name, ..] = &*variable
                    && (root.as_str(), store.as_str()) == (ROOT, "secrets")
                {
                    found.push((path.clone(), name.clone()));
                }
            }
        }
    }
    found
}

fn text_at<'a>(inputs: &'a Map<String, Value>, path: &[String]) -> Option<&'a str> {
    let (name, keys) = path.split_first()?;
    let found = keys.iter().try_fold(inputs.get(name)?, |value, key| match value {
        Value::Array(items) => items.get(key.parse::<usize>().ok()?),
        _ => value.get(key),
    });
    found?.as_str()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_value_is_masked() {
        let inputs = json!({"headers": [{"a": "Bearer s3cr3t-value"}]});
        let inputs = inputs.as_object().unwrap();
        let header = |ranges: Value| [(SECRETS_HEADER.to_owned(), ranges.to_string())].into();
        let mut mask = Mask::default();
        mask.add_resolved(&header(json!([[["headers", "0", "a"], 7, 19]])), inputs, &[]).unwrap();
        assert_eq!(mask.text("Bearer s3cr3t-value!"), "Bearer ***!");
        assert!(mask.add_resolved(&header(json!([[["other"], 0, 1]])), inputs, &[]).is_err());
    }

    #[test]
    fn the_model_tells_the_name_of_a_secret() {
        let inputs = json!({"data": {"a": "first-value", "b": "other-value"}});
        let ranges = json!([[["data", "a"], 0, 11], [["data", "b"], 0, 11]]);
        let source = "={a: camunda.secrets.DB_PASSWORD, b: camunda.secrets.DB_NAME}";
        let (header, mappings) = (
            [(SECRETS_HEADER.to_owned(), ranges.to_string())].into(),
            [("data".to_owned(), source.to_owned())],
        );
        let mut mask = Mask::default();
        mask.add_resolved(&header, inputs.as_object().unwrap(), &mappings).unwrap();
        assert_eq!(["a", "b"].map(|it| mask.has_credential(&inputs["data"][it])), [true, false]);
    }
}
