//! Business ids that were assigned after the start of their instance.

use skep_protocol::Key;

use super::State;

impl State {
    /// Whether an entity was created before its process instance got its business id, and so does not have it.
    pub(crate) fn predates_business_id(&self, process_instance_key: Key, key: Key) -> bool {
        !self.late_business_ids.is_unused()
            && self.late_business_ids.get(&process_instance_key).is_some_and(|first| key < first)
    }
}
