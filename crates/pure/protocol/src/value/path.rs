//! The path of an element instance: from the root process instance, through the call activities.

use crate::Key;

crate::records! {
    /// A process instance that calls the next one on the path.
    #[no_export]
    #[fast_encode]
    pub struct CallRecord {
        /// Its definition.
        pub process_definition_key: Key = 1,
        /// Element instances from the process instance down to the call activity, both included.
        pub element_instance_keys: Vec<Key> = 2,
        /// Which of the call activities of its model it is, ordered by id, from 0.
        pub call_activity: u32 = 3,
    }

    /// The ancestors of an element instance, outermost first.
    #[no_export]
    #[fast_encode]
    pub struct PathRecord {
        /// The process instances above its own.
        pub calls: Vec<CallRecord> = 1,
        /// Its flow scopes within its own process instance, which is not listed.
        pub scope_keys: Vec<Key> = 2,
    }
}

/// The path of a direct child of a root process instance.
static NO_ANCESTORS: PathRecord = PathRecord { calls: Vec::new(), scope_keys: Vec::new() };

/// A path with its process instance and its element instance.
#[derive(Clone, Copy, Debug)]
pub struct Path<'a> {
    /// The other ancestors.
    pub around: &'a PathRecord,
    /// Definition of the process instance that the element is in.
    pub process_definition_key: Key,
    /// That process instance.
    pub process_instance_key: Key,
    /// The element instance; none when the key of the record itself says which.
    pub element_instance_key: Option<Key>,
}

impl crate::ProcessInstanceRecord {
    /// The path of the element instance. Records omit a path that their other fields imply, and only ELEMENT_ACTIVATING
    /// stores any other.
    pub(crate) fn path(&self) -> Option<Path<'_>> {
        let is_flow = self.element_type() == crate::ElementType::SequenceFlow;
        let is_called = (self.root_process_instance_key, self.parent_process_instance_key)
            != (crate::NO_KEY, crate::NO_KEY);
        let is_inside = ![crate::NO_KEY, self.process_instance_key].contains(&self.flow_scope_key);
        let around = match self.path.as_deref() {
            Some(around) => around,
            None if is_flow || is_called || is_inside => return None,
            None => &NO_ANCESTORS,
        };
        (self.process_instance_key != crate::NO_KEY).then_some(Path {
            around,
            process_definition_key: self.process_definition_key,
            process_instance_key: self.process_instance_key,
            element_instance_key: None,
        })
    }
}

impl crate::IncidentRecord {
    /// The path of the element instance that has the incident.
    pub(crate) fn path(&self) -> Option<Path<'_>> {
        Some(Path {
            around: self.path.as_deref()?,
            process_definition_key: self.process_definition_key,
            process_instance_key: self.process_instance_key,
            element_instance_key: Some(self.element_instance_key),
        })
    }
}
