//! Ad-hoc sub-processes.

use crate::jobs::ElementToActivate;

requests! {
    pub struct Activation {
        pub elements: Vec<ElementToActivate>,
        pub cancel_remaining_instances: Option<bool>,
    }
}
