//! Questions about the state: answered from what is there, and nothing is logged.
//!
//! An answer may need a look at every row of a table. So it is worked out in slices, a [`Reading`], and
//! the partition does other work between two of them. Questions and findings have bytes of their own
//! (protobuf, additive), because they travel between nodes.

mod access;
mod awaited;
mod batch_operations;
mod buffered_messages;
mod cluster_variables;
mod deployed;
mod diagnosis;
mod elements;
mod evaluation;
mod export;
mod global_listeners;
mod identity;
mod incidents;
mod job_limits;
mod joins;
mod lookup;
mod page;
mod spelling;
mod table;
mod timers;
mod user_tasks;
mod wait_states;
mod waits;
mod walk;

use prost::Message;
use skep_protocol::access::Rights;
use skep_protocol::{DeployedResourceRecord, FormRecord, Key};

use crate::engine::Engine;
use crate::state::BackingError;

pub use crate::state::IdentityVersion;
pub use access::Restricted;
pub use awaited::Awaited;
pub use batch_operations::{BatchOperation, BatchOperationField};
pub use buffered_messages::{BufferedMessage, BufferedMessageField};
pub use cluster_variables::{ClusterVariable, ClusterVariableField};
pub use deployed::{FormId, StartForm};
pub use diagnosis::{Deliveries, Diagnosis, Reason, ReasonCode, Reasons, Recipient};
pub use elements::{Element, ElementField};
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

use export::Exporting;
use global_listeners::Listeners;
use lookup::Lookup;
use table::Searching;
use wait_states::Counting;
use walk::IncidentSearch;

/// A query of a partition's state. The tags 4, 6, 12 and 13 are reserved.
#[derive(Clone, PartialEq, prost::Oneof)]
pub enum StateQuery {
    /// Some of its incidents.
    #[prost(message, tag = "1")]
    Incidents(Search),
    /// What became of the instance whose result a request awaits, by the caller's number of the request.
    #[prost(uint64, tag = "2")]
    Awaited(u64),
    /// Some of its element instances.
    #[prost(message, tag = "3")]
    Elements(Search),
    /// Some of its user tasks.
    #[prost(message, tag = "5")]
    UserTasks(Search),
    /// The form with this key.
    #[prost(uint64, tag = "7")]
    Form(Key),
    /// The latest version of a form. Its result is [`StateResult::Form`].
    #[prost(message, tag = "19")]
    LatestForm(FormId),
    /// The form that starts the process with this key.
    #[prost(uint64, tag = "8")]
    StartForm(Key),
    /// The file with this key that is neither process, decision nor form.
    #[prost(uint64, tag = "9")]
    Resource(Key),
    /// What an expression gives.
    #[prost(message, tag = "10")]
    Evaluation(Evaluation),
    /// Some of the operations on many instances that it has a part in.
    #[prost(message, tag = "11")]
    BatchOperations(Search),
    /// Some of the task listeners of all processes.
    #[prost(message, tag = "14")]
    GlobalListeners(Search),
    /// Job limits, with the partition's jobs under them.
    #[prost(message, tag = "26")]
    JobLimits(JobLimitQuery),
    /// A page of identity data, for a gateway's copy.
    #[prost(message, tag = "30")]
    Identity(Box<IdentityQuery>),
    /// Some of what its element instances wait for.
    #[prost(message, tag = "15")]
    WaitStates(Search),
    /// How many elements of a process instance wait.
    #[prost(uint64, tag = "16")]
    WaitCounts(Key),
    /// Another query, for a caller who may not read everything. Earlier releases reject this variant; they would ignore a field.
    #[prost(message, tag = "17")]
    Restricted(Box<Restricted>),
    /// A search of cluster variables.
    #[prost(message, tag = "18")]
    ClusterVariables(Search),
    /// A search of pending timers.
    #[prost(message, tag = "50")]
    Timers(Search),
    /// A search of buffered messages.
    #[prost(message, tag = "51")]
    BufferedMessages(Search),
    /// The buffered message with this key, and what has become of it.
    #[prost(uint64, tag = "52")]
    MessageDiagnosis(Key),
    /// Why the subscriptions of its instances have not taken a message.
    #[prost(message, tag = "53")]
    MessageSubscribers(Box<Deliveries>),
    /// Call hierarchies or deployments, for another cluster.
    #[prost(message, tag = "40")]
    Export(Box<ExportQuery>),
}

/// The answer to a [`StateQuery`], of the same name.
#[derive(Clone, PartialEq, prost::Oneof)]
pub enum StateResult {
    /// A page of incidents.
    #[prost(message, tag = "1")]
    Incidents(Page<Incident>),
    /// Where the instance stands.
    #[prost(message, tag = "2")]
    Awaited(Awaited),
    /// A page of element instances.
    #[prost(message, tag = "3")]
    Elements(Page<Element>),
    /// A page of user tasks.
    #[prost(message, tag = "5")]
    UserTasks(Page<UserTask>),
    /// The form; without a key when there is none.
    #[prost(message, tag = "7")]
    Form(FormRecord),
    /// The form, if the process has one.
    #[prost(message, tag = "8")]
    StartForm(StartForm),
    /// The file; without a key when there is none.
    #[prost(message, tag = "9")]
    Resource(DeployedResourceRecord),
    /// The value.
    #[prost(message, tag = "10")]
    Evaluation(Evaluated),
    /// A page of operations.
    #[prost(message, tag = "11")]
    BatchOperations(Page<BatchOperation>),
    /// A page of listeners.
    #[prost(message, tag = "14")]
    GlobalListeners(Page<GlobalListener>),
    /// The limits and their counts.
    #[prost(message, tag = "26")]
    JobLimits(JobLimitUsages),
    /// A page of identity data.
    #[prost(message, tag = "30")]
    Identity(IdentityPage),
    /// A page of waits.
    #[prost(message, tag = "15")]
    WaitStates(Page<WaitState>),
    /// The numbers.
    #[prost(message, tag = "16")]
    WaitCounts(WaitCounts),
    /// The caller of a restricted query lacks the permission.
    #[prost(message, tag = "17")]
    Forbidden(()),
    /// A page of cluster variables.
    #[prost(message, tag = "18")]
    ClusterVariables(Page<ClusterVariable>),
    /// A page of timers.
    #[prost(message, tag = "50")]
    Timers(Page<Timer>),
    /// A page of buffered messages.
    #[prost(message, tag = "51")]
    BufferedMessages(Page<BufferedMessage>),
    /// The message, its deliveries and the start events.
    #[prost(message, tag = "52")]
    MessageDiagnosis(Box<Diagnosis>),
    /// The reasons of this partition's subscriptions.
    #[prost(message, tag = "53")]
    MessageSubscribers(Reasons),
    /// A page of an export.
    #[prost(message, tag = "40")]
    Export(ExportPage),
}

#[derive(Clone, PartialEq, Message)]
struct QueryEnvelope {
    #[prost(
        oneof = "StateQuery",
        tags = "1, 2, 3, 5, 7, 8, 9, 10, 11, 14, 15, 16, 17, 18, 19, 26, 30, 40, 50, 51, 52, 53"
    )]
    question: Option<StateQuery>,
}

#[derive(Clone, PartialEq, Message)]
struct ResultEnvelope {
    #[prost(
        oneof = "StateResult",
        tags = "1, 2, 3, 5, 7, 8, 9, 10, 11, 14, 15, 16, 17, 18, 26, 30, 40, 50, 51, 52, 53"
    )]
    finding: Option<StateResult>,
}

impl StateQuery {
    /// Its bytes, for another node.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        QueryEnvelope { question: Some(self.clone()) }.encode_to_vec()
    }

    /// Reads a question; `None` when this version does not understand all of it.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        QueryEnvelope::decode(bytes).ok()?.question.filter(Self::is_known)
    }

    fn is_known(&self) -> bool {
        match self {
            Self::Restricted(it) => it.question.as_ref().is_some_and(Self::is_known),
            Self::Incidents(search) => search.is_known::<IncidentField>(),
            Self::Elements(search) => search.is_known::<ElementField>(),
            Self::UserTasks(search) => search.is_known::<UserTaskField>(),
            Self::BatchOperations(search) => search.is_known::<BatchOperationField>(),
            Self::GlobalListeners(search) => search.is_known::<GlobalListenerField>(),
            Self::ClusterVariables(search) => search.is_known::<ClusterVariableField>(),
            Self::WaitStates(search) => search.is_known::<WaitStateField>(),
            Self::Timers(search) => search.is_known::<TimerField>(),
            Self::BufferedMessages(search) => search.is_known::<BufferedMessageField>(),
            Self::Export(query) => ExportKind::try_from(query.kind).is_ok(),
            Self::Awaited(_)
            | Self::MessageDiagnosis(_)
            | Self::MessageSubscribers(_)
            | Self::Form(_)
            | Self::LatestForm(_)
            | Self::StartForm(_)
            | Self::Resource(_)
            | Self::WaitCounts(_)
            | Self::JobLimits(_)
            | Self::Identity(_)
            | Self::Evaluation(_) => true,
        }
    }
}

impl StateResult {
    /// Its bytes, for another node.
    #[must_use]
    pub fn into_bytes(self) -> Vec<u8> {
        ResultEnvelope { finding: Some(self) }.encode_to_vec()
    }

    /// Reads a finding.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        ResultEnvelope::decode(bytes).ok()?.finding
    }
}

/// A question on its way to its answer.
pub struct Reading {
    progress: Progress,
    /// `None` if the query is unrestricted.
    rights: Option<Rights>,
}

enum Progress {
    Incidents(Box<Searching<Incident>>),
    Awaited(u64, Option<IncidentSearch>),
    Elements(Box<Searching<Element>>),
    UserTasks(Box<Searching<UserTask>>),
    Form(Key),
    LatestForm(FormId),
    StartForm(Key),
    Resource(Key),
    Evaluation(Evaluation),
    BatchOperations(Box<Searching<BatchOperation>>),
    GlobalListeners(Box<Listeners>),
    ClusterVariables(Box<cluster_variables::Scan>),
    JobLimits(Box<job_limits::Scan>),
    Identity(Box<IdentityQuery>),
    WaitStates(Box<Searching<WaitState>>),
    WaitCounts(Key, Counting),
    Timers(Box<timers::Scan>),
    BufferedMessages(Box<Searching<BufferedMessage>>),
    MessageDiagnosis(Box<diagnosis::MessageScan>),
    MessageSubscribers(Box<diagnosis::SubscriberScan>),
    Export(Box<Exporting>),
    Forbidden,
}

impl Reading {
    /// Nothing is read yet.
    #[must_use]
    pub fn new(question: StateQuery) -> Self {
        let progress = match question {
            StateQuery::Restricted(restricted) => {
                let Restricted { question, rights } = *restricted;
                let question = question.filter(|it| it.permissions().is_some());
                let progress = question.map_or(Progress::Forbidden, |it| Self::new(it).progress);
                return Self { progress, rights: Some(rights) };
            }
            StateQuery::Incidents(search) => Progress::Incidents(Box::new(Searching::new(search))),
            StateQuery::Awaited(awaited_as) => Progress::Awaited(awaited_as, None),
            StateQuery::Elements(search) => Progress::Elements(Box::new(Searching::new(search))),
            StateQuery::UserTasks(search) => Progress::UserTasks(Box::new(Searching::new(search))),
            StateQuery::Form(key) => Progress::Form(key),
            StateQuery::LatestForm(id) => Progress::LatestForm(id),
            StateQuery::StartForm(key) => Progress::StartForm(key),
            StateQuery::Resource(key) => Progress::Resource(key),
            StateQuery::Evaluation(evaluation) => Progress::Evaluation(evaluation),
            StateQuery::BatchOperations(search) => {
                Progress::BatchOperations(Box::new(Searching::new(search)))
            }
            StateQuery::GlobalListeners(search) => {
                Progress::GlobalListeners(Box::new(Listeners::new(search)))
            }
            StateQuery::ClusterVariables(search) => {
                Progress::ClusterVariables(Box::new(cluster_variables::Scan::new(search)))
            }
            StateQuery::JobLimits(query) => {
                Progress::JobLimits(Box::new(job_limits::Scan::new(query)))
            }
            StateQuery::Identity(query) => Progress::Identity(query),
            StateQuery::Export(query) => Progress::Export(Box::new(Exporting::new(*query))),
            StateQuery::WaitStates(search) => {
                Progress::WaitStates(Box::new(Searching::new(search)))
            }
            StateQuery::WaitCounts(key) => Progress::WaitCounts(key, Counting::new(key)),
            StateQuery::Timers(search) => Progress::Timers(Box::new(timers::Scan::new(search))),
            StateQuery::BufferedMessages(search) => {
                Progress::BufferedMessages(Box::new(buffered_messages::searching(search)))
            }
            StateQuery::MessageDiagnosis(key) => {
                Progress::MessageDiagnosis(Box::new(diagnosis::MessageScan::new(key)))
            }
            StateQuery::MessageSubscribers(deliveries) => {
                Progress::MessageSubscribers(Box::new(diagnosis::SubscriberScan::new(*deliveries)))
            }
        };
        Self { progress, rights: None }
    }
}

impl Engine {
    /// Goes on with a reading for about as long as `rows_max` rows take; gives the answer when it is
    /// complete. The state may change between two calls: what is there all the time is found once.
    ///
    /// # Errors
    /// When the backing cannot be read: the partition must stop.
    pub fn read(
        &mut self,
        reading: &mut Reading,
        rows_max: usize,
    ) -> Result<Option<StateResult>, BackingError> {
        let (state, definitions, waiting) = self.parts_to_read();
        let rights = reading.rights.as_ref();
        if let Some(denial) = rights.and_then(|it| access::denial(state, it, &reading.progress)) {
            return state.take_failure().map_or(Ok(Some(denial)), Err);
        }
        let lookup = &mut Lookup::new(state, definitions, rights, rows_max);
        let finding = match &mut reading.progress {
            Progress::Forbidden => Some(StateResult::Forbidden(())),
            Progress::Incidents(searching) => searching.advance(lookup).map(StateResult::Incidents),
            Progress::Awaited(awaited_as, trouble) => {
                let instance_key = waiting.awaited.get(awaited_as).copied().unwrap_or_default();
                awaited::look(lookup, instance_key, trouble).map(|awaited| match rights {
                    Some(rights) => StateResult::Awaited(access::redact(state, rights, awaited)),
                    None => StateResult::Awaited(awaited),
                })
            }
            Progress::Elements(searching) => searching.advance(lookup).map(StateResult::Elements),
            Progress::UserTasks(searching) => searching.advance(lookup).map(StateResult::UserTasks),
            Progress::Form(key) => {
                Some(StateResult::Form(state.forms.get(key).unwrap_or_default()))
            }
            Progress::LatestForm(id) => Some(StateResult::Form(deployed::latest_form(state, id))),
            Progress::StartForm(key) => {
                Some(StateResult::StartForm(deployed::start_form(lookup, *key)))
            }
            Progress::Resource(key) => {
                Some(StateResult::Resource(state.resources.get(key).unwrap_or_default()))
            }
            Progress::Evaluation(evaluation) => {
                Some(StateResult::Evaluation(evaluation::run(state, evaluation)))
            }
            Progress::BatchOperations(searching) => {
                searching.advance(lookup).map(StateResult::BatchOperations)
            }
            Progress::GlobalListeners(listeners) => {
                listeners.advance(lookup).map(StateResult::GlobalListeners)
            }
            Progress::ClusterVariables(scan) => {
                scan.advance(lookup).map(StateResult::ClusterVariables)
            }
            Progress::JobLimits(scan) => scan.advance(lookup).map(StateResult::JobLimits),
            Progress::Identity(query) => Some(StateResult::Identity(identity::page(state, query))),
            Progress::Export(exporting) => exporting.advance(lookup).map(StateResult::Export),
            Progress::WaitStates(searching) => {
                searching.advance(lookup).map(StateResult::WaitStates)
            }
            Progress::WaitCounts(_, counting) => {
                counting.advance(lookup).map(StateResult::WaitCounts)
            }
            Progress::Timers(scan) => scan.advance(lookup).map(StateResult::Timers),
            Progress::BufferedMessages(searching) => {
                searching.advance(lookup).map(StateResult::BufferedMessages)
            }
            Progress::MessageDiagnosis(scan) => scan.advance(lookup),
            Progress::MessageSubscribers(scan) => {
                scan.advance(lookup).map(StateResult::MessageSubscribers)
            }
        };
        match state.take_failure() {
            Some(failure) => Err(failure),
            None => Ok(finding),
        }
    }
}
