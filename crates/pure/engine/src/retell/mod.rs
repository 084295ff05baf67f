//! The state, told as the events that would make it: for readers of the log that come after its beginning.
//!
//! It is told from a [`Backing`] that does not change, a page at a time and beside the partition. What ended is not in
//! the state, so it is not told; nor is how something came to be as it is: a job that failed twice is one with fewer
//! retries. Times are those that the state has; 0 where it has none.

mod agent;
mod batch;
mod import;
mod instance;

use std::ops::ControlFlow;
use std::sync::Arc;

use skep_protocol::{
    AgentDefinitionIntent, Caller, DecisionIntent, DecisionRequirementsIntent, FormIntent,
    IncidentIntent, Key, NO_KEY, Payload, ProcessIntent, Record, RecordType, ResourceIntent,
};

use crate::limits::{RETOLD_BYTES_MAX, RETOLD_RECORDS_MAX};
use crate::state::{Backing, BackingError, Rows, State, TableValue};

/// A state on its way to a reader.
pub struct Retelling {
    state: State,
    /// What is told next, from this key on; none when everything is told.
    next: Option<(Subject, Key)>,
}

/// What is told in a page, in the order in which it is told: what others refer to comes first.
#[derive(Clone, Copy, Debug)]
enum Subject {
    Processes,
    DecisionRequirements,
    Decisions,
    Forms,
    Resources,
    /// With their variables.
    ElementInstances,
    Jobs,
    UserTasks,
    Incidents,
    AgentInstances,
    AgentHistory,
    BatchOperations,
}

impl Subject {
    fn following(self) -> Option<Self> {
        Some(match self {
            Self::Processes => Self::DecisionRequirements,
            Self::DecisionRequirements => Self::Decisions,
            Self::Decisions => Self::Forms,
            Self::Forms => Self::Resources,
            Self::Resources => Self::ElementInstances,
            Self::ElementInstances => Self::Jobs,
            Self::Jobs => Self::UserTasks,
            Self::UserTasks => Self::Incidents,
            Self::Incidents => Self::AgentInstances,
            Self::AgentInstances => Self::AgentHistory,
            Self::AgentHistory => Self::BatchOperations,
            Self::BatchOperations => return None,
        })
    }
}

impl Retelling {
    /// Begins with what `backing` holds.
    ///
    /// # Errors
    /// When the backing cannot be read.
    pub fn new(backing: Arc<dyn Backing>) -> Result<Self, BackingError> {
        Ok(Self { state: State::new(&backing)?, next: Some((Subject::Processes, NO_KEY)) })
    }

    /// The last position whose events are in the state.
    #[must_use]
    pub fn position(&self) -> u64 {
        self.state.meta.last_position
    }

    /// The position of the last purge in the state; 0 when there was none. Readers delete what they have of before.
    ///
    /// # Errors
    /// When the backing cannot be read.
    pub fn purge_position(&self) -> Result<u64, BackingError> {
        let position = self.state.last_purge().record.purge_position;
        self.state.take_failure().map_or(Ok(position), Err)
    }

    /// The next events; none when that were all.
    ///
    /// # Errors
    /// When the backing cannot be read.
    pub fn page(&mut self) -> Result<Option<Vec<Record>>, BackingError> {
        let Some((subject, from)) = self.next else { return Ok(None) };
        let mut page = Page { position: self.position(), records: Vec::new(), bytes: 0 };
        let next = self.tell(subject, from, &mut page);
        if let Some(failure) = self.state.take_failure() {
            return Err(failure);
        }
        self.next = match next {
            Some(key) => Some((subject, key)),
            None => subject.following().map(|subject| (subject, NO_KEY)),
        };
        Ok(Some(page.records))
    }

    /// Tells some rows, and gives the first that is left.
    fn tell(&self, subject: Subject, from: Key, page: &mut Page) -> Option<Key> {
        let state = &self.state;
        match subject {
            Subject::Processes => some(&state.processes, from, page, |page, key, value| {
                page.event(key, 0, Payload::Process(ProcessIntent::Created, value.clone()));
                for agent in &value.agent_definitions {
                    let created =
                        Payload::AgentDefinition(AgentDefinitionIntent::Created, agent.clone());
                    page.event(agent.agent_definition_key, 0, created);
                }
                if !state.is_deployed(value) {
                    page.event(key, 0, Payload::Process(ProcessIntent::Deleting, value.clone()));
                }
            }),
            Subject::DecisionRequirements => {
                some(&state.decision_requirements, from, page, |page, key, value| {
                    let created = DecisionRequirementsIntent::Created;
                    page.event(key, 0, Payload::DecisionRequirements(created, value.clone()));
                })
            }
            Subject::Decisions => some(&state.decisions, from, page, |page, key, value| {
                page.event(key, 0, Payload::Decision(DecisionIntent::Created, value.clone()));
            }),
            Subject::Forms => some(&state.forms, from, page, |page, key, value| {
                page.event(key, 0, Payload::Form(FormIntent::Created, value.clone()));
            }),
            Subject::Resources => some(&state.resources, from, page, |page, key, value| {
                page.event(key, 0, Payload::Resource(ResourceIntent::Created, value.clone()));
            }),
            Subject::ElementInstances => {
                some(&state.element_instances, from, page, |page, key, row| {
                    instance::tell(state, key, row, page);
                    import::tell(state, key, page);
                })
            }
            Subject::Jobs => some(&state.jobs, from, page, |page, key, row| {
                instance::tell_job(state, key, row, page);
            }),
            Subject::UserTasks => some(&state.user_tasks, from, page, |page, key, row| {
                instance::tell_task(state, key, row, page);
            }),
            Subject::Incidents => some(&state.incidents, from, page, |page, key, value| {
                let created = Payload::Incident(IncidentIntent::Created, value.clone());
                page.event(key, value.created_ms, created);
            }),
            Subject::AgentInstances => {
                some(&state.agent_instances, from, page, |page, key, row| {
                    agent::tell(state, key, row, page);
                })
            }
            Subject::AgentHistory => some(&state.agent_history, from, page, |page, key, row| {
                agent::tell_item(state, key, row, page);
            }),
            Subject::BatchOperations => {
                some(&state.batch_operations, from, page, |page, key, row| {
                    batch::tell(state, key, row, page);
                })
            }
        }
    }
}

/// Visits rows from this key on until the page is full, and gives the first that is left.
fn some<V: TableValue>(
    table: &impl Rows<Key, V>,
    from: Key,
    page: &mut Page,
    mut visit: impl FnMut(&mut Page, Key, &V),
) -> Option<Key> {
    let mut next = None;
    table.scan(&from, None, &mut |key, value| {
        if page.is_full() {
            next = Some(*key);
            return ControlFlow::Break(());
        }
        visit(page, *key, value);
        ControlFlow::Continue(())
    });
    next
}

/// Events that are told together.
struct Page {
    position: u64,
    records: Vec<Record>,
    /// Of variables and files.
    bytes: usize,
}

impl Page {
    fn is_full(&self) -> bool {
        self.records.len() >= RETOLD_RECORDS_MAX || self.bytes >= RETOLD_BYTES_MAX
    }

    fn event(&mut self, key: Key, timestamp_ms: i64, payload: Payload) {
        self.bytes += payload.bytes_estimate();
        self.records.push(Record {
            position: self.position,
            source_position: 0,
            key,
            timestamp_ms,
            record_type: RecordType::Event,
            operation_reference: 0,
            caller: Caller::default(),
            rejection: None,
            payload,
        });
    }
}
