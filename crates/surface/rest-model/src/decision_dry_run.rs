//! The evaluation of a DMN file that is not deployed.

use serde_json::value::RawValue;

use crate::{Object, Time};

requests! {
    pub struct DryRun {
        /// The content of a DMN file without imports.
        pub xml: String,
        pub cases: Vec<DryRunCase>,
    }

    pub struct DryRunCase {
        pub decision_definition_id: String,
        #[schemars(with = "Option<Object>")]
        pub variables: Option<Box<RawValue>>,
        /// The time that `now()` returns; by default the current one.
        pub evaluation_date: Option<Time>,
    }
}

responses! {
    pub struct DecisionDryRun {
        /// One for each case, in the same order.
        pub results: Vec<DryRunResult>,
    }

    pub struct DryRunResult {
        /// JSON text; `null` after a failure.
        pub output: String,
        pub failure_message: Option<String>,
        /// The matched rules of the decision's own table, counted from 1.
        pub matched_rule_indexes: Vec<u32>,
        /// The variables that the evaluation looked up, whether or not the case has them.
        pub variables_read: Vec<String>,
        pub warnings: Vec<String>,
    }
}
