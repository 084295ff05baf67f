//! The values that the gateway has put in place of `camunda.secrets.NAME`.

use std::collections::BTreeMap;

use serde_json::{Map, Value};
use skep_bpmn::connectors::SECRETS_HEADER;

use super::Mask;

impl Mask {
    /// Adds the values of the secret references in a job's input.
    pub(crate) fn add_resolved(
        &mut self,
        headers: &BTreeMap<String, String>,
        inputs: &Map<String, Value>,
    ) -> Result<(), String> {
        let Some(header) = headers.get(SECRETS_HEADER) else { return Ok(()) };
        let invalid = || format!("the header {SECRETS_HEADER} does not match the input");
        let ranges: Vec<(Vec<String>, usize, usize)> =
            serde_json::from_str(header).map_err(|_| invalid())?;
        for (path, start, end) in ranges {
            let secret = text_at(inputs, &path).and_then(|it| it.get(start..end));
            self.add_named("", secret.ok_or_else(invalid)?);
        }
        Ok(())
    }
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
        mask.add_resolved(&header(json!([[["headers", "0", "a"], 7, 19]])), inputs).unwrap();
        assert_eq!(mask.text("Bearer s3cr3t-value!"), "Bearer ***!");
        assert!(mask.add_resolved(&header(json!([[["other"], 0, 1]])), inputs).is_err());
    }
}
