//! The resolution of incidents.

use serde_json::value::RawValue;

use crate::{Object, OperationReference};

requests! {
    #[derive(Default)]
    pub struct Resolution {
        /// Variables to set first, each in the nearest scope that has it, or else in the process instance. A Skep extension.
        #[schemars(with = "Option<Object>")]
        pub variables: Option<Box<RawValue>>,
        #[serde(default)]
        pub operation_reference: OperationReference,
    }
}
