//! A digest of the state that every release computes alike for the same log, for comparing replicas.
//!
//! Raw rows do not qualify: during a rolling upgrade an older replica drops the fields that it does not know, and the row
//! stays different for as long as its instance runs. So the digest covers a fixed list of keys and fields. A new table or
//! field stays out of it until every supported release writes it; a change of the list raises [`DIGEST_VERSION`].

use std::collections::BTreeMap;

use prost::Message;
use skep_protocol::fnv;

use super::{Rows, State, TableKey, TableValue};

/// Digests of different versions are not compared.
pub const DIGEST_VERSION: u32 = 1;

/// A hash for each table that has rows, and for `position` and `keys`, by name.
pub type StateDigest = BTreeMap<String, u64>;

/// The bytes of one row that count.
struct Row(Vec<u8>);

impl Row {
    fn add(&mut self, field: &impl Message) {
        self.0.extend_from_slice(&(field.encoded_len() as u64).to_le_bytes());
        field.encode_raw(&mut self.0);
    }
}

fn hash_table<K: TableKey, V: TableValue>(
    table: &impl Rows<K, V>,
    fields: impl Fn(&V, &mut Row),
) -> Option<u64> {
    let (mut hash, mut row) = (None, Row(Vec::new()));
    table.whole().for_each(|key, value| {
        row.0.clear();
        row.0.extend_from_slice(&key.encoded());
        fields(value, &mut row);
        hash = Some(fnv::add(hash.unwrap_or(fnv::EMPTY), &row.0));
    });
    hash
}

impl State {
    /// Reads every row.
    pub(crate) fn digest(&self) -> StateDigest {
        let mut digest = StateDigest::from([
            ("position".to_owned(), self.meta.last_position),
            ("keys".to_owned(), self.meta.key_counter),
        ]);
        let mut add =
            |name: &str, hash: Option<u64>| digest.extend(hash.map(|it| (name.to_owned(), it)));
        // Tables whose values are scalars, which cannot gain fields.
        macro_rules! whole {
            ($($table:ident)*) => {
                $(add(stringify!($table), hash_table(&self.$table, |value, row| row.add(value)));)*
            };
        }
        macro_rules! keys {
            ($($table:ident)*) => { $(add(stringify!($table), hash_table(&self.$table, |_, _| {}));)* };
        }
        macro_rules! fields {
            ($($table:ident: $($($field:ident).+),+;)*) => {
                $(add(stringify!($table), hash_table(&self.$table, |value, row| {
                    $(row.add(&value.$($field).+);)+
                }));)*
            };
        }
        whole! {
            element_children job_deadlines job_back_offs timer_due_dates process_versions process_versions_highest
            message_ids message_deadlines message_correlations message_locks incidents_by_job flows_taken
            distributions_received distributions_last process_instances_by_definition business_ids decision_versions
            decision_versions_highest form_versions resource_versions multi_instance_items suspended_instances
            messages_postponed step_backlogs
        }
        keys! {
            message_start_subscriptions process_message_correlations event_triggers distributions distributions_pending
            batches batches_held creations bootstraps signal_subscriptions readers compensation_subscriptions
            conditional_subscriptions batch_operation_items global_listeners decisions multi_instance_outputs
            distributions_skipped
            history_deletions
        }
        fields! {
            element_instances: record.process_definition_key, record.element_id, record.flow_scope_key, lifecycle,
                children_active, flows_active, job_key, called_instance_key;
            variables: key, value;
            jobs: state, record.job_type, record.element_instance_key, record.retries, record.worker;
            timers: target_element_id, due_date_ms, repetitions;
            messages: name, correlation_key, variables;
            message_subscriptions: record.element_instance_key, record.message_name, record.correlation_key;
            process_message_subscriptions: state;
            incidents: error_type, element_instance_key, job_key;
            processes: resource;
            decision_requirements: resource;
            forms: resource;
            resources: resource;
            multi_instances: instances, completed;
            user_tasks: state, record.element_instance_key, record.assignee;
            batch_operations: state, executed, failed;
            // No new digest version: a release without these tables cannot replay a log that fills them.
            identities: key, password_hash, member_id, claim_value, resource_type, resource_id;
            identity_summary: version, rows, is_set_up;
            identity_index: name;
            cluster_variables: value;
            message_backlogs: record.message_key;
            job_limits: record.revision, phase;
            job_pools: held, admitted, active;
            last_retention: sequence;
        }
        keys! { definition_drains definition_holds imported_messages job_pool_values }
        keys! { retained_forms trace_contexts }
        digest
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use bytes::Bytes;

    use super::*;
    use crate::state::{Backing, ElementInstance, NoBacking, Variable};

    fn digest(started_ms: i64, value: &'static [u8]) -> StateDigest {
        let backing: Arc<dyn Backing> = Arc::new(NoBacking);
        let mut state = State::new(&backing).unwrap();
        state.element_instances.insert(1, ElementInstance { started_ms, ..Default::default() });
        let variable = Variable { key: 2, value: Bytes::from_static(value) };
        state.variables.insert((1, crate::state::Name::new("amount")), variable);
        state.digest()
    }

    #[test]
    fn a_value_counts_and_a_field_of_a_later_release_does_not() {
        assert_eq!(digest(0, b"\x01"), digest(1_000, b"\x01"));
        let (one, other) = (digest(0, b"\x01"), digest(0, b"\x02"));
        let differing: Vec<_> = one.keys().filter(|name| one[*name] != other[*name]).collect();
        assert_eq!(differing, ["variables"]);
    }
}
