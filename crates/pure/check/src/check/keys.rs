//! Keys are unique, and belong to the partition that generated them.

use std::collections::BTreeMap;

use skep_protocol::{
    IncidentIntent, JobIntent, Key, MessageIntent, PartitionId, Payload, ProcessInstanceIntent,
    Record, TimerIntent, VariableIntent, key,
};

use super::folds::Fold;
use crate::evidence::Evidence;

pub(super) fn check(evidence: &Evidence) -> Result<(), String> {
    evidence.recorded.folds.keys.state().map(drop)
}

/// The last entity that each partition created. Keys ascend, so a reused key cannot be higher.
#[derive(Default)]
pub(crate) struct Keys(BTreeMap<PartitionId, (Key, &'static str, u64)>);

impl Fold for Keys {
    fn note(&mut self, partition: PartitionId, record: &Record) -> Result<(), String> {
        let Some(what) = created_by(record) else { return Ok(()) };
        if key::partition_of(record.key) != partition {
            return Err(format!(
                "partition {partition} created a {what} with key {}, which belongs to another \
                 partition",
                record.key
            ));
        }
        let made = (record.key, what, record.position);
        match self.0.insert(partition, made) {
            Some((last, other, position)) if last >= record.key => Err(format!(
                "key {} of partition {partition} is a {what} (position {}) and does not increase: \
                 {last} is a {other} (position {position})",
                record.key, record.position
            )),
            _ => Ok(()),
        }
    }
}

/// The kind of entity that this record creates.
fn created_by(record: &Record) -> Option<&'static str> {
    match &record.payload {
        Payload::ProcessInstance(ProcessInstanceIntent::ElementActivating, _) => {
            Some("element instance")
        }
        Payload::Job(JobIntent::Created, _) => Some("job"),
        Payload::Timer(TimerIntent::Created, _) => Some("timer"),
        Payload::Incident(IncidentIntent::Created, _) => Some("incident"),
        Payload::Variable(VariableIntent::Created, _) => Some("variable"),
        Payload::Message(MessageIntent::Published, _) => Some("message"),
        // The instance that PROCESS_INSTANCE_CREATION names is the element instance above.
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::testing::{Made, published};
    use skep_protocol::key::compose;

    #[test]
    fn keys_are_used_once_and_by_their_partition() {
        let mut made = Made::new(2);
        made.entry(1, vec![published(compose(1, 1), ""), published(compose(1, 2), "")]);
        made.entry(2, vec![published(compose(2, 1), "")]);
        assert_eq!(check(&made.evidence), Ok(()));
        made.entry(1, vec![published(compose(1, 2), "")]);
        assert!(check(&made.evidence).unwrap_err().contains("position 2"));
    }

    #[test]
    fn the_key_of_another_partition_is_an_offence() {
        let mut made = Made::new(2);
        made.entry(1, vec![published(compose(2, 1), "")]);
        assert!(check(&made.evidence).is_err());
    }
}
