//! The FEEL warnings of an element, process or decision instance, as JSON.

use serde::{Deserialize, Serialize};
use skep_protocol::EvaluationWarningRecord;
use skep_protocol::limits::INSTANCE_WARNINGS_MAX;

/// The message of the entry that follows the limit.
const OMITTED: &str = "Further warnings are omitted";

/// An item of the field `warnings`.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Warning {
    element_id: String,
    expression: String,
    message: String,
}

/// Distinct warnings in the order of their first occurrence. The result does not depend on how they are batched.
#[derive(Debug, Default)]
pub(crate) struct Warnings(Vec<Warning>);

impl Warnings {
    pub(crate) fn from_json(json: &str) -> serde_json::Result<Self> {
        serde_json::from_str(json).map(Self)
    }

    /// `None` if there are no warnings.
    pub(crate) fn json(&self) -> Option<String> {
        (!self.0.is_empty()).then(|| serde_json::to_string(&self.0).ok())?
    }

    pub(crate) fn with<'a>(
        mut self,
        records: impl IntoIterator<Item = &'a EvaluationWarningRecord>,
    ) -> Self {
        for record in records {
            let warning = Warning {
                element_id: record.element_id.clone(),
                expression: record.excerpt(),
                message: record.message.clone(),
            };
            let is_same =
                |it: &Warning| it.message == warning.message && it.expression == warning.expression;
            match self.0.len() {
                _ if self.0.iter().any(is_same) => {}
                ..INSTANCE_WARNINGS_MAX => self.0.push(warning),
                INSTANCE_WARNINGS_MAX => {
                    self.0.push(Warning { message: OMITTED.to_owned(), ..Warning::default() });
                }
                _ => break,
            }
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limit_is_marked_however_the_warnings_are_batched() {
        let record = |number: usize| EvaluationWarningRecord {
            message: format!("warning {}", number / 2),
            ..EvaluationWarningRecord::default()
        };
        let records: Vec<_> = (0..4 * INSTANCE_WARNINGS_MAX).map(record).collect();
        let whole = Warnings::default().with(&records);
        let messages: Vec<_> = whole.0.iter().map(|it| it.message.as_str()).collect();
        assert_eq!(messages[INSTANCE_WARNINGS_MAX - 1..], ["warning 9", OMITTED]);
        for split in 1..records.len() {
            let (first, rest) = records.split_at(split);
            let stored = Warnings::default().with(first).json().unwrap();
            assert_eq!(Warnings::from_json(&stored).unwrap().with(rest).json(), whole.json());
        }
        assert_eq!(Warnings::default().json(), None);
    }
}
