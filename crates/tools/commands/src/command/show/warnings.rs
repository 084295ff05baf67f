//! The FEEL warnings of a process instance, its elements and its decisions.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;
use skep_rest_model::search::InstanceWarning;
use skep_terminal::http::typed;

use crate::failure::Failure;
use crate::output::printable;

/// What the three kinds of rows have in common.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Row {
    decision_definition_id: Option<String>,
    warnings: Vec<InstanceWarning>,
}

/// One paragraph for each distinct warning. A loop repeats the same ones, so they are counted.
pub(super) fn paragraphs<'a>(
    rows: impl IntoIterator<Item = &'a Value>,
) -> Result<Vec<String>, Failure> {
    let (mut texts, mut counts) = (Vec::new(), BTreeMap::<String, usize>::new());
    for row in rows {
        let Row { decision_definition_id: decision, warnings } = typed(row)?;
        for InstanceWarning { element_id, expression, message } in warnings {
            let text = match &decision {
                _ if expression.is_empty() && element_id.is_empty() => {
                    format!("warning: {message}")
                }
                Some(id) => format!("warning in decision '{id}' at '{element_id}': {message}"),
                None => format!("warning at '{element_id}': {message}"),
            };
            let lines = [&text, &expression].into_iter().filter(|it| !it.is_empty());
            let text = lines.map(|it| printable(it)).collect::<Vec<_>>().join("\n  ");
            let count = counts.entry(text.clone()).or_default();
            texts.extend((*count == 0).then_some(text));
            *count += 1;
        }
    }
    let paragraph = |text: String| match counts.get(&text) {
        Some(count @ 2..) => format!("{text}\n  ({count} times)"),
        _ => text,
    };
    Ok(texts.into_iter().map(paragraph).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn repeated_warnings_are_counted() {
        let warnings = json!([{"elementId": "sum", "expression": "a + 1", "message": "No a"}]);
        let element = json!({"warnings": warnings});
        let decision = json!({"decisionDefinitionId": "fee", "warnings": warnings});
        assert_eq!(
            paragraphs([&element, &json!({}), &decision, &element]).unwrap(),
            [
                "warning at 'sum': No a\n  a + 1\n  (2 times)",
                "warning in decision 'fee' at 'sum': No a\n  a + 1",
            ]
        );
    }
}
