//! The completion of an ad-hoc sub-process's job. Variables and activations are one command, so a crash keeps both or
//! neither.

use serde_json::{Map, Value, json};

/// What the sub-process does next. The default changes nothing, and waits for the elements that run.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct Step {
    /// Local to the sub-process.
    pub(crate) variables: Map<String, Value>,
    /// Each with `elementId` and `variables`.
    pub(crate) activations: Vec<Value>,
    pub(crate) cancels_running: bool,
    pub(crate) is_final: bool,
}

impl Step {
    pub(crate) fn into_body(self) -> String {
        let result = json!({
            "type": "adHocSubProcess", "activateElements": self.activations,
            "isCancelRemainingInstances": self.cancels_running, "isCompletionConditionFulfilled": self.is_final,
        });
        json!({"variables": self.variables, "result": result}).to_string()
    }
}
