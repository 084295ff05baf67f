//! Ad-hoc sub-processes.

use bytes::Bytes;

use crate::Key;

crate::records! {
    /// An element to activate inside an ad-hoc sub-process.
    pub struct ActivateElement {
        /// The element.
        pub element_id: String = 1,
        /// Variables of its own scope.
        pub variables: Bytes = 2 [document],
    }

    /// Intents of AD_HOC_SUB_PROCESS_INSTRUCTION.
    pub enum AdHocSubProcessInstructionIntent: u8 {
        Activate = 0, Activated = 1, Complete = 2, Completed = 3,
    }

    /// Value of AD_HOC_SUB_PROCESS_INSTRUCTION.
    pub struct AdHocSubProcessInstructionRecord {
        /// The sub-process.
        pub ad_hoc_sub_process_instance_key: Key = 1,
        /// The elements to activate in it.
        pub activate_elements: Vec<ActivateElement> = 2,
        /// Terminate its active element instances.
        pub cancel_remaining_instances: bool = 3,
        /// Complete it once it has no active element instance.
        pub completion_condition_fulfilled: bool = 4,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 5 [tenant],
    }
}
