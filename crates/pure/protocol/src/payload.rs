//! The methods of [`Payload`], and the macro that generates it from the table in `value/mod.rs`.

use crate::value::{Payload, known_names};

/// The tenant of a value, if its type is `owned` by one.
macro_rules! tenant {
    (owned $tenant_id:expr) => {
        Some($tenant_id)
    };
    (shared $tenant_id:expr) => {
        None
    };
}

macro_rules! payloads {
    ($($number:literal $name:ident $text:literal $scope:ident $intent:ident $value:ty,)*) => {
        /// What a record is about; the numbers are those of Zeebe's protocol.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[repr(u8)]
        #[allow(missing_docs, reason = "the names are the documentation")]
        pub enum ValueType { $($name = $number,)* }

        impl ValueType {
            /// The name that exporters and golden scripts show.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self { $(Self::$name => $text,)* }
            }
        }

        /// Intent and value, by value type.
        #[derive(Clone, Debug, PartialEq)]
        #[allow(missing_docs, reason = "the names are the documentation")]
        pub enum Payload { $($name($intent, $value),)* }

        pub(crate) fn known_names(value_type: u8, intent: u8) -> Option<(&'static str, &'static str)> {
            match value_type {
                $($number => Some(($text, $intent::from_number(intent)?.name())),)*
                _ => None,
            }
        }

        impl Payload {
            /// The value type.
            #[must_use]
            pub fn value_type(&self) -> ValueType {
                match self { $(Self::$name(..) => ValueType::$name,)* }
            }

            /// The intent's name.
            #[must_use]
            pub fn intent_name(&self) -> &'static str {
                match self { $(Self::$name(intent, _) => intent.name(),)* }
            }

            /// The intent's number.
            #[must_use]
            pub fn intent_number(&self) -> u8 {
                match self { $(Self::$name(intent, _) => *intent as u8,)* }
            }

            /// The fields of the value.
            #[must_use]
            pub fn fields(&self) -> &dyn $crate::fields::Fields {
                match self { $(Self::$name(_, value) => value,)* }
            }

            /// The tenant, empty for the default one; `None` if the value type has no single tenant.
            #[must_use]
            pub fn tenant_id(&self) -> Option<&str> {
                match self { $(Self::$name(_, _value) => $crate::payload::tenant!($scope &_value.tenant_id),)* }
            }

            /// Sets the tenant, if the value type has one.
            pub fn set_tenant_id(&mut self, tenant_id: String) {
                let field: Option<&mut String> =
                    match self { $(Self::$name(_, _value) => $crate::payload::tenant!($scope &mut _value.tenant_id),)* };
                if let Some(field) = field {
                    *field = tenant_id;
                }
            }

            /// Bytes of the encoded value.
            #[must_use]
            pub fn encoded_len(&self) -> usize {
                match self { $(Self::$name(_, value) => value.encoded_len(),)* }
            }

            #[inline]
            pub(crate) fn counted_bytes(&self) -> usize {
                match self { $(Self::$name(_, value) => value.counted_bytes(),)* }
            }

            pub(crate) fn requested_feature(&self) -> Option<$crate::Feature> {
                match self { $(Self::$name(_, value) => value.requested_feature(),)* }
            }

            /// Appends the encoded value.
            pub fn encode_value(&self, out: &mut Vec<u8>) {
                match self { $(Self::$name(_, value) => value.encode_raw(out),)* }
            }

            /// Reads a value back; `None` when the numbers are unknown to this version.
            ///
            /// # Errors
            /// When the bytes are not a value of that type.
            pub fn decode(value_type: u8, intent: u8, bytes: bytes::Bytes) -> Result<Option<Self>, prost::DecodeError> {
                match value_type {
                    $($number => match $intent::from_number(intent) {
                        Some(intent) => Ok(Some(Self::$name(intent, <$value>::decode(bytes)?))),
                        None => Ok(None),
                    },)*
                    _ => Ok(None),
                }
            }
        }
    };
}

pub(crate) use {payloads, tenant};

/// The names of a value type and an intent by their numbers.
pub(crate) fn names_of(value_type: u32, intent: u32) -> (&'static str, &'static str) {
    let numbers = u8::try_from(value_type).ok().zip(u8::try_from(intent).ok());
    numbers
        .and_then(|(value_type, intent)| known_names(value_type, intent))
        .unwrap_or(("UNKNOWN", "UNKNOWN"))
}

impl Payload {
    /// About how many bytes the encoded value takes: exact for what can be large, a guess for the
    /// rest. Costs next to nothing, unlike [`Payload::encoded_len`].
    #[must_use]
    pub fn bytes_estimate(&self) -> usize {
        /// Keys, ids and names of a usual value.
        const SMALL_BYTES: usize = 160;
        SMALL_BYTES + self.variable_bytes()
    }

    /// The variables that a command brings; empty if it has none.
    #[must_use]
    pub fn variables(&self) -> &[u8] {
        match self {
            Self::ProcessInstanceCreation(_, value) => &value.variables,
            Self::Job(_, value) => &value.variables,
            Self::UserTask(_, value) => &value.variables,
            Self::VariableDocument(_, value) => &value.variables,
            Self::Message(_, value) => &value.variables,
            Self::MessageCorrelation(_, value) => &value.variables,
            Self::MessageImport(_, value) => value.message.as_ref().map_or(&[], |it| &it.variables),
            Self::Signal(_, value) => &value.variables,
            Self::ConditionalEvaluation(_, value) => &value.variables,
            Self::DecisionEvaluation(_, value) => &value.variables,
            Self::Incident(_, value) => &value.variables,
            Self::BatchOperationCreation(_, value) => &value.variables,
            _ => &[],
        }
    }

    /// The size of the fields whose length users control: texts, documents, lists. Most values mark them as `counted`.
    fn variable_bytes(&self) -> usize {
        match self {
            Self::Deployment(_, value) => value
                .resources
                .iter()
                .map(|resource| resource.content.len() + resource.name.len())
                .sum(),
            Self::JobBatch(_, value) => {
                value.job_keys.len() * 9
                    + value.fetch_variables.iter().map(|name| name.len() + 2).sum::<usize>()
            }
            Self::DecisionRequirements(_, value) => {
                value.resource.len()
                    + value.imports.iter().map(|file| file.content.len()).sum::<usize>()
            }
            Self::BatchOperationExecution(_, value) => value.error_message.len(),
            Self::ProcessInstanceBatch(_, value) => {
                value.steps.iter().map(|step| step.len() + 4).sum()
            }
            Self::Retention(_, value) => prost::Message::encoded_len(value),
            Self::Decision(..)
            | Self::Timer(..)
            | Self::Escalation(..)
            | Self::GlobalListener(..)
            | Self::HistoryDeletion(..)
            | Self::BatchOperationLifecycle(..)
            | Self::MessageBatch(..)
            | Self::Scale(..)
            | Self::Purge(..)
            | Self::Reader(..)
            | Self::Checkpoint(..) => 0,
            _ => self.counted_bytes(),
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::*;

    /// A record is moved and kept by the thousand: its rarest value must not make all larger.
    #[test]
    fn no_value_is_larger_than_that_of_a_job() {
        assert_eq!(size_of::<Payload>(), size_of::<JobRecord>() + 8);
    }

    #[test]
    fn the_estimate_has_the_counted_fields_and_the_heap_size_has_all() {
        let job = JobRecord {
            job_type: "pay".to_owned(),
            headers: vec![Header { key: "k".to_owned(), value: "vv".to_owned() }],
            worker: "worker".to_owned(),
            tags: vec!["t".to_owned()],
            retries: 3,
            ..JobRecord::default()
        };
        assert_eq!(job.heap_bytes(), 13 + size_of::<Header>() + size_of::<String>());
        assert_eq!(Payload::Job(JobIntent::Created, job).variable_bytes(), 6);

        let task = UserTaskRecord { assignee: "ada".to_owned(), ..UserTaskRecord::default() };
        let unmarked = Payload::UserTask(UserTaskIntent::Created, Box::new(task));
        assert_eq!(unmarked.variable_bytes(), unmarked.encoded_len());
    }

    #[test]
    fn a_deployment_of_the_first_release_still_reads() {
        // Field 3 (deployment key 7) and a process in field 2, as written before decisions were known.
        let bytes = bytes::Bytes::from_static(b"\x12\x07\x0a\x01p\x10\x01\x18\x05\x18\x07");
        let read = Payload::decode(4, 1, bytes).unwrap().unwrap();
        let process = ProcessMetadata {
            bpmn_process_id: "p".to_owned(),
            version: 1,
            process_definition_key: 5,
            ..ProcessMetadata::default()
        };
        let expected = DeploymentRecord {
            processes: vec![process],
            deployment_key: 7,
            ..DeploymentRecord::default()
        };
        assert_eq!(read, Payload::Deployment(DeploymentIntent::Created, expected));
    }

    #[test]
    fn decisions_have_the_numbers_of_the_contract() {
        let numbers =
            [ValueType::Decision, ValueType::DecisionRequirements, ValueType::DecisionEvaluation]
                .map(|value_type| value_type as u8);
        assert_eq!(numbers, [25, 26, 27]);
        let evaluation = DecisionEvaluationRecord {
            decision_id: "d".to_owned(),
            caller: Some(Box::new(DecisionCaller {
                element_id: "e".to_owned(),
                ..DecisionCaller::default()
            })),
            evaluated_decisions: vec![EvaluatedDecisionRecord::default()],
            ..DecisionEvaluationRecord::default()
        };
        let payload = Payload::DecisionEvaluation(DecisionEvaluationIntent::Failed, evaluation);
        let mut bytes = Vec::new();
        payload.encode_value(&mut bytes);
        assert_eq!(bytes, b"\x0a\x01d\x4a\x03\x22\x01e\x62\x00");
        assert_eq!(Payload::decode(27, 1, bytes.into()).unwrap(), Some(payload));
    }
}
