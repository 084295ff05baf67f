//! Queries of the state. Nothing is logged.
//!
//! A query may have to read every row of a table, so a [`Reading`] proceeds in slices, and the partition does other work
//! between them. Queries and results travel between nodes as protobuf, which changes only additively.

mod access;
mod agenda;
mod awaited;
mod batch_operations;
mod buffered_messages;
mod cluster_variables;
mod deployed;
mod diagnosis;
mod elements;
mod erasure;
mod evaluation;
mod export;
mod global_listeners;
mod identity;
mod incidents;
mod job_limits;
mod joins;
mod lookup;
mod macros;
mod page;
pub(crate) mod retell;
mod spelling;
mod table;
mod timers;
mod user_tasks;
mod wait_states;
mod waits;
mod walk;

use prost::Message;
use skep_protocol::access::{Permission, Rights};
use skep_protocol::{DeployedResourceRecord, FormRecord, Key, permission};

use self::access::{
    CREATE_INSTANCE, READ_CLUSTER_VARIABLE, READ_DEFINITION, READ_INSTANCE, READ_JOB_LIMIT,
    READ_LISTENER, READ_MESSAGE, READ_RESOURCE, READ_TASK,
};
use self::lookup::Lookup;
use self::table::Searching;
use crate::context::Partition;

pub use crate::state::IdentityVersion;
pub use agenda::{Agenda, AgendaQuery, OpenJob};
pub use awaited::Awaited;
pub use batch_operations::{BatchOperation, BatchOperationField};
pub use buffered_messages::{BufferedMessage, BufferedMessageField};
pub use cluster_variables::{ClusterVariable, ClusterVariableField};
pub use deployed::{FormId, StartForm};
pub use diagnosis::{Deliveries, Diagnosis, Reason, ReasonCode, Reasons, Recipient};
pub use elements::{Element, ElementField};
pub use erasure::{ContentHashes, UnreleasedInstances};
pub use evaluation::{Evaluated, Evaluation};
pub use export::{ExportKind, ExportPage, ExportQuery, Exported};
pub use global_listeners::{GlobalListener, GlobalListenerField};
pub use identity::{IdentityPage, IdentityQuery};
pub use incidents::{Incident, IncidentField};
pub use job_limits::{JobCounts, JobLimitQuery, JobLimitUsage, JobLimitUsages};
pub use page::Page;
pub use skep_search::{
    Alternative, Cell, Condition, Kind, Order, Row, Search, Test, Value, compare,
};
pub use timers::{Timer, TimerEvent, TimerField};
pub use user_tasks::{UserTask, UserTaskField};
pub use wait_states::{WaitCount, WaitCounts, WaitState, WaitStateField};
pub use waits::{Wait, WaitKind};

// The tags 4, 6, 12 and 13 are reserved.
macros::queries! {
    /// A search of incidents.
    message Incidents(Search) = 1 -> Incidents(Page<Incident>) = 1 {
        permissions: Some(&[READ_INSTANCE]),
        start: Searching::<Incident>::new,
        is_known: Search::is_known::<IncidentField>,
    }
    /// The instance whose result a request awaits, by the caller's number of the request.
    uint64 Awaited(u64) = 2 -> Awaited(Awaited) = 2 {
        permissions: Some(&[CREATE_INSTANCE, READ_INSTANCE]),
        start: awaited::Scan::new,
    }
    /// A search of element instances.
    message Elements(Search) = 3 -> Elements(Page<Element>) = 3 {
        permissions: Some(&[READ_INSTANCE]),
        start: Searching::<Element>::new,
        is_known: Search::is_known::<ElementField>,
    }
    /// A search of user tasks.
    message UserTasks(Search) = 5 -> UserTasks(Page<UserTask>) = 5 {
        permissions: Some(&[READ_TASK, permission!(UserTask: Read)]),
        start: Searching::<UserTask>::new,
        is_known: Search::is_known::<UserTaskField>,
    }
    /// The form with this key. The result has no key if there is none.
    uint64 Form(Key) = 7 -> Form(FormRecord) = 7 {
        permissions: Some(&[READ_RESOURCE]),
        start: once(deployed::form),
    }
    /// The latest version of a form. Its result is [`StateResult::Form`].
    message LatestForm(FormId) = 19 -> Form {
        permissions: Some(&[READ_RESOURCE]),
        start: once(deployed::latest_form),
    }
    /// The start form of the process with this key.
    uint64 StartForm(Key) = 8 -> StartForm(StartForm) = 8 {
        permissions: Some(&[READ_DEFINITION]),
        start: once(deployed::start_form),
    }
    /// The file with this key that is neither process, decision nor form. The result has no key if there is none.
    uint64 Resource(Key) = 9 -> Resource(DeployedResourceRecord) = 9 {
        permissions: Some(&[READ_RESOURCE]),
        start: once(deployed::resource),
    }
    /// The value of an expression.
    message Evaluation(Evaluation) = 10 -> Evaluation(Evaluated) = 10 {
        permissions: Some(&[READ_INSTANCE]),
        start: once(evaluation::run),
    }
    /// A search of the batch operations that the partition has a part in.
    message BatchOperations(Search) = 11 -> BatchOperations(Page<BatchOperation>) = 11 {
        permissions: None,
        start: Searching::<BatchOperation>::new,
        is_known: Search::is_known::<BatchOperationField>,
    }
    /// A search of global task listeners.
    message GlobalListeners(Search) = 14 -> GlobalListeners(Page<GlobalListener>) = 14 {
        permissions: Some(&[READ_LISTENER]),
        start: global_listeners::Listeners::new,
        is_known: Search::is_known::<GlobalListenerField>,
    }
    /// A search of what element instances wait for.
    message WaitStates(Search) = 15 -> WaitStates(Page<WaitState>) = 15 {
        permissions: Some(&[READ_INSTANCE]),
        start: Searching::<WaitState>::new,
        is_known: Search::is_known::<WaitStateField>,
    }
    /// How many elements of a process instance wait.
    uint64 WaitCounts(Key) = 16 -> WaitCounts(WaitCounts) = 16 {
        permissions: Some(&[READ_INSTANCE]),
        start: wait_states::Counting::new,
    }
    /// Another query, for a caller who may not read everything. Earlier releases reject this variant; they would ignore
    /// a field. The result is that of the query, or [`StateResult::Forbidden`].
    message Restricted(Box<Restricted>) = 17 -> Forbidden(()) = 17 {
        permissions: None,
        start: once(|_, _| ()),
        is_known: Restricted::is_known,
    }
    /// A search of cluster variables.
    message ClusterVariables(Search) = 18 -> ClusterVariables(Page<ClusterVariable>) = 18 {
        permissions: Some(&[READ_CLUSTER_VARIABLE]),
        start: cluster_variables::Scan::new,
        is_known: Search::is_known::<ClusterVariableField>,
    }
    /// Job limits, with the partition's jobs under them.
    message JobLimits(JobLimitQuery) = 26 -> JobLimits(JobLimitUsages) = 26 {
        permissions: Some(&[READ_JOB_LIMIT]),
        start: job_limits::Scan::new,
    }
    /// A page of identity data, for a gateway's copy.
    message Identity(Box<IdentityQuery>) = 30 -> Identity(IdentityPage) = 30 {
        permissions: None,
        start: once::<Box<IdentityQuery>, _>(|lookup, query| identity::page(lookup.state, query)),
    }
    /// Call hierarchies or deployments, for another cluster.
    message Export(Box<ExportQuery>) = 40 -> Export(ExportPage) = 40 {
        permissions: None,
        start: |query: Box<_>| export::Exporting::new(*query),
        is_known: ExportQuery::is_known,
    }
    /// A search of pending timers.
    message Timers(Search) = 50 -> Timers(Page<Timer>) = 50 {
        permissions: Some(&[READ_INSTANCE]),
        start: timers::Scan::new,
        is_known: Search::is_known::<TimerField>,
    }
    /// A search of buffered messages.
    message BufferedMessages(Search) = 51 -> BufferedMessages(Page<BufferedMessage>) = 51 {
        permissions: Some(&[READ_MESSAGE]),
        start: buffered_messages::searching,
        is_known: Search::is_known::<BufferedMessageField>,
    }
    /// The buffered message with this key, its deliveries and its start events.
    uint64 MessageDiagnosis(Key) = 52 -> MessageDiagnosis(Box<Diagnosis>) = 52 {
        permissions: Some(&[READ_MESSAGE, READ_INSTANCE]),
        start: diagnosis::MessageScan::new,
    }
    /// Why the subscriptions of the partition's instances have not taken a message.
    message MessageSubscribers(Box<Deliveries>) = 53 -> MessageSubscribers(Reasons) = 53 {
        permissions: Some(&[READ_INSTANCE]),
        start: |deliveries: Box<_>| diagnosis::SubscriberScan::new(*deliveries),
    }
    /// Those of these hashes that are in pending variables: of a message, a signal, a held step or a change of a task.
    message PendingReferences(ContentHashes) = 60 -> PendingReferences(ContentHashes) = 60 {
        permissions: None,
        start: erasure::pending_references,
    }
    /// The ended instances of this partition that another has not released yet.
    message UnreleasedInstances(()) = 61 -> UnreleasedInstances(UnreleasedInstances) = 61 {
        permissions: None,
        start: erasure::unreleased_instances,
    }
    /// The next due date and the open jobs, for a virtual clock.
    message Agenda(AgendaQuery) = 70 -> Agenda(Agenda) = 70 {
        permissions: None,
        start: once(agenda::read),
    }
}

impl Restricted {
    fn is_known(&self) -> bool {
        self.question.as_ref().is_some_and(StateQuery::is_known)
    }
}

impl StateQuery {
    /// Its bytes, for another node.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        QueryEnvelope { query: Some(self.clone()) }.encode_to_vec()
    }

    /// Decodes a query; `None` if this release does not understand all of it.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        QueryEnvelope::decode(bytes).ok()?.query.filter(Self::is_known)
    }
}

impl StateResult {
    /// Its bytes, for another node.
    #[must_use]
    pub fn into_bytes(self) -> Vec<u8> {
        ResultEnvelope { result: Some(self) }.encode_to_vec()
    }

    /// Decodes a result.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        ResultEnvelope::decode(bytes).ok()?.result
    }
}

/// Continues a query for one slice, and returns its result once that is complete.
type Reader = Box<dyn FnMut(&mut Lookup<'_>) -> Option<StateResult> + Send + Sync>;

/// The reader of a query that needs only one slice.
struct Once<R, T>(R, fn(&mut Lookup<'_>, &R) -> T);

fn once<R, T>(read: fn(&mut Lookup<'_>, &R) -> T) -> impl FnOnce(R) -> Once<R, T> {
    move |request| Once(request, read)
}

impl<R, T> Once<R, T> {
    fn advance(&mut self, lookup: &mut Lookup<'_>) -> Option<T> {
        Some(self.1(lookup, &self.0))
    }
}

/// A query in progress.
pub struct Reading {
    /// `None` if the query is forbidden as a whole.
    reader: Option<Reader>,
    /// `None` if the query is unrestricted.
    rights: Option<Rights>,
}

impl Reading {
    /// Nothing is read yet.
    #[must_use]
    pub fn new(query: StateQuery) -> Self {
        let StateQuery::Restricted(restricted) = query else {
            return Self { reader: Some(query.start()), rights: None };
        };
        let query = restricted.question.filter(|it| it.permissions().is_some());
        Self { reader: query.map(StateQuery::start), rights: Some(restricted.rights) }
    }

    pub(crate) fn advance(
        &mut self,
        partition: &mut Partition,
        rows_max: usize,
    ) -> Option<StateResult> {
        let Some(reader) = &mut self.reader else { return Some(StateResult::Forbidden(())) };
        let lookup = &mut Lookup::new(partition, self.rights.as_ref(), rows_max);
        let result = reader(lookup);
        if lookup.is_forbidden { Some(StateResult::Forbidden(())) } else { result }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn queries_and_results_keep_their_bytes() {
        let rights = Rights::default();
        let restricted = Restricted { question: Some(StateQuery::Form(5)), rights };
        assert!(restricted.encode_to_vec().starts_with(&[7 << 3, 5]));
        let query = StateQuery::Restricted(Box::new(restricted));
        assert!(query.to_bytes().starts_with(&[0x8a, 0x01]));
        assert!(StateQuery::from_bytes(&query.to_bytes()) == Some(query));
        assert_eq!(StateResult::Forbidden(()).into_bytes(), [0x8a, 0x01, 0]);
    }

    #[test]
    fn a_reserved_tag_is_an_unknown_query() {
        assert!(StateQuery::from_bytes(&[4 << 3, 1]).is_none());
        assert!(StateQuery::from_bytes(&[0x8a, 0x01, 2, 4 << 3, 1]).is_none());
    }
}
