//! Which process instance is at the top of the calls: whatever belongs to a called one has to name it.

use std::collections::BTreeMap;

use skep_protocol::{Key, NO_KEY, Payload, Record, RecordType};

/// Called process instances, and the one at the top of their calls.
#[derive(Default)]
pub(crate) struct Roots(BTreeMap<Key, Key>);

impl Roots {
    pub(crate) fn check(&mut self, record: &Record) {
        if record.record_type != RecordType::Event {
            return;
        }
        let (instance, root) = match &record.payload {
            Payload::ProcessInstance(_, value) => {
                let caller = value.parent_process_instance_key;
                if caller != NO_KEY {
                    let root = self.0.get(&caller).copied().unwrap_or(caller);
                    self.0.insert(value.process_instance_key, root);
                }
                (value.process_instance_key, value.root_process_instance_key)
            }
            Payload::Variable(_, value) => {
                (value.process_instance_key, value.root_process_instance_key)
            }
            Payload::Job(_, value) => (value.process_instance_key, value.root_process_instance_key),
            Payload::Incident(_, value) => {
                // An incident says it for a root as well.
                let root = Some(value.root_process_instance_key);
                let is_root = root == Some(value.process_instance_key);
                (value.process_instance_key, root.filter(|_| !is_root).unwrap_or(NO_KEY))
            }
            _ => return,
        };
        let expected = self.0.get(&instance).copied().unwrap_or(NO_KEY);
        assert_eq!(root, expected, "the root of {instance} in {:?}", record.payload);
    }
}
