//! The way down to an element instance: from the process instance at the top, through the call activities.

use crate::Key;

/// A process instance that calls the next one on the way.
#[derive(Clone, PartialEq, prost::Message)]
pub struct CallRecord {
    /// Its definition.
    #[prost(uint64, tag = "1")]
    pub process_definition_key: Key,
    /// Element instances from the process instance down to the call activity, both with them.
    #[prost(uint64, repeated, tag = "2")]
    pub element_instance_keys: Vec<Key>,
    /// Which of the call activities of its model it is, ordered by id, from 0.
    #[prost(uint32, tag = "3")]
    pub call_activity: u32,
}

/// What is around an element instance, from the outside.
#[derive(Clone, PartialEq, prost::Message)]
pub struct PathRecord {
    /// The process instances above its own.
    #[prost(message, repeated, tag = "1")]
    pub calls: Vec<CallRecord>,
    /// Element instances around it in its own process instance, without that one.
    #[prost(uint64, repeated, tag = "2")]
    pub scope_keys: Vec<Key>,
}

/// Of what stands directly in a process that nobody called.
static NOTHING_AROUND: PathRecord = PathRecord { calls: Vec::new(), scope_keys: Vec::new() };

/// A way with both its ends.
#[derive(Clone, Copy, Debug)]
pub struct Path<'a> {
    /// What is between.
    pub around: &'a PathRecord,
    /// Definition of the process instance that the element is in.
    pub process_definition_key: Key,
    /// That process instance.
    pub process_instance_key: Key,
    /// The element instance; none when the key of the record itself says which.
    pub element_instance_key: Option<Key>,
}

impl crate::ProcessInstanceRecord {
    /// The way down to the element instance. Records do not spend bytes on one that goes without saying, and one that
    /// would have to be said is only in those of ELEMENT_ACTIVATING.
    pub(crate) fn path(&self) -> Option<Path<'_>> {
        let is_flow = self.element_type() == crate::ElementType::SequenceFlow;
        let is_called = (self.root_process_instance_key, self.parent_process_instance_key)
            != (crate::NO_KEY, crate::NO_KEY);
        let is_inside = ![crate::NO_KEY, self.process_instance_key].contains(&self.flow_scope_key);
        let around = match self.path.as_deref() {
            Some(around) => around,
            None if is_flow || is_called || is_inside => return None,
            None => &NOTHING_AROUND,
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
    /// The way down to the element instance that has the incident.
    pub(crate) fn path(&self) -> Option<Path<'_>> {
        Some(Path {
            around: self.path.as_deref()?,
            process_definition_key: self.process_definition_key,
            process_instance_key: self.process_instance_key,
            element_instance_key: Some(self.element_instance_key),
        })
    }
}
