//! Searches of global task listeners.

use skep_protocol::GlobalListenerRecord;
use skep_protocol::access::Ids;
use skep_search::{Cell, Row, Search};

use super::access::READ_LISTENER;
use super::lookup::Lookup;
use super::page::{Draft, Page};

skep_protocol::messages! {
    /// Fields of a listener.
    pub enum GlobalListenerField: i32 {
        Id = 0,
        JobType = 1,
        AfterNonGlobal = 2,
        Priority = 3,
        Retries = 4,
        EventType = 5,
    }

    /// A listener of all processes.
    pub struct GlobalListener {
        /// Its record.
        pub record: GlobalListenerRecord = 1,
    }
}

impl Row for GlobalListener {
    fn cell(&self, field: i32) -> Cell<'_> {
        let Self { record } = self;
        match GlobalListenerField::try_from(field).unwrap_or(GlobalListenerField::Id) {
            GlobalListenerField::Id => Cell::Text(&record.id),
            GlobalListenerField::JobType => Cell::Text(&record.job_type),
            GlobalListenerField::AfterNonGlobal => Cell::Number(record.after_non_global.into()),
            GlobalListenerField::Priority => Cell::Number(record.priority.into()),
            GlobalListenerField::Retries => Cell::Number(record.retries.into()),
            GlobalListenerField::EventType => Cell::texts(&record.event_types),
        }
    }
}

/// A search in them, under way.
pub(super) struct Listeners {
    draft: Draft<GlobalListener>,
    /// The next one by its id; `None` when all were looked at.
    next: Option<String>,
}

impl Listeners {
    pub(super) fn new(search: Search) -> Self {
        Self { draft: Draft::new(search, false), next: Some(String::new()) }
    }

    /// Goes on for a slice; gives the page when it is complete.
    pub(super) fn advance(&mut self, lookup: &mut Lookup<'_>) -> Option<Page<GlobalListener>> {
        lookup.is_forbidden = lookup.rights.is_some_and(|it| *it.ids(READ_LISTENER) != Ids::All);
        let Some(first) = self.next.take() else { return self.draft.complete(lookup, |_, _| {}) };
        let state = lookup.state;
        self.next = lookup.scan(&state.global_listeners, &first, None, |lookup, _, listener| {
            lookup.spend(1);
            let listener = GlobalListener { record: listener.clone() };
            if self.draft.search.matches(&listener) {
                self.draft.offer(&listener, || listener.clone());
            }
        });
        if self.next.is_none() {
            self.draft.finish();
        }
        None
    }
}
