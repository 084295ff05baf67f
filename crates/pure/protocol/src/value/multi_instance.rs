//! Multi-instance activities.

use bytes::Bytes;

use crate::Key;

crate::records! {
    /// Intents of MULTI_INSTANCE.
    pub enum MultiInstanceIntent: u8 {
        InputCollectionEvaluated = 0, OutputCollected = 20, ConditionFulfilled = 21, Imported = 22,
    }

    /// Value of MULTI_INSTANCE.
    pub struct MultiInstanceRecord {
        /// The multi-instance body.
        pub element_instance_key: Key = 1,
        /// Process instance.
        pub process_instance_key: Key = 2,
        /// INPUT_COLLECTION_EVALUATED: a list, with one item for each instance.
        pub input_collection: Bytes = 3 [value, counted],
        /// Tenant; empty for the default one.
        pub tenant_id: String = 7 [tenant],
        /// INPUT_COLLECTION_EVALUATED: how many items there are.
        pub instances: u32 = 4 [internal],
        /// OUTPUT_COLLECTED: the instance that produced it, from 1.
        pub loop_counter: u32 = 5 [internal],
        /// OUTPUT_COLLECTED: its output. IMPORTED: the output collection so far, if there is one.
        pub output: Bytes = 6 [value, internal, counted],
        /// IMPORTED: the instances that have ended.
        pub ended: u32 = 8 [internal],
        /// IMPORTED: those of them that have completed.
        pub completed: u32 = 9 [internal],
    }
}
