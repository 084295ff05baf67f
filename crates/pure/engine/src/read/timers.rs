//! Searches of pending timers.
//!
//! Timers are stored by element instance and indexed by due date, and a search reads whichever suits it. No index has their
//! keys, because every timer would pay for it (ADR 63).

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use skep_bpmn::Process;
use skep_bpmn::model::{Element, ElementKind, EventDefinition, TimerKind, Value as ModelValue};
use skep_protocol::access::Rights;
use skep_protocol::{Key, NO_KEY, TimerRecord};
use skep_search::{Cell, Order, Row, Search, Test, Value};

use super::access::READ_INSTANCE;
use super::lookup::Lookup;
use super::page::{Draft, Page};
use super::table::{COMPLETED_ROWS, keys, work};
use super::walk::Walk;

const START_EVENT: &str = "START_EVENT";
const CATCH_EVENT: &str = "CATCH_EVENT";
const BOUNDARY_EVENT: &str = "BOUNDARY_EVENT";
const EVENT_SUB_PROCESS: &str = "EVENT_SUB_PROCESS";
const EVENT_BASED_GATEWAY: &str = "EVENT_BASED_GATEWAY";

skep_protocol::messages! {
    /// Fields of a timer.
    pub enum TimerField: i32 {
        DueDate = 0,
        TimerKey = 1,
        OriginalDueDate = 2,
        Repetitions = 3,
        EventType = 4,
        TimerType = 5,
        ElementId = 6,
        ElementInstanceKey = 7,
        ProcessInstanceKey = 8,
        RootProcessInstanceKey = 9,
        ProcessDefinitionId = 10,
        ProcessDefinitionKey = 11,
        IsSuspended = 12,
        IncidentKey = 13,
        TenantId = 14,
    }

    /// A timer's event in its model.
    pub struct TimerEvent {
        /// The process id.
        pub bpmn_process_id: String = 1,
        /// The version of the process.
        pub version: u32 = 2,
        /// The name of the event, or its id.
        pub name: String = 3,
        /// One of [`TimerEvent::EVENT_TYPES`].
        pub event_type: String = 4,
        /// One of [`TimerEvent::TIMER_TYPES`].
        pub timer_type: String = 5,
        /// The date, duration or cycle; an expression begins with `=`.
        pub definition: String = 6,
        /// Whether firing terminates an activity, or the content of a scope.
        pub is_interrupting: bool = 7,
    }
}

impl TimerEvent {
    /// The places that a timer event can have.
    pub const EVENT_TYPES: &[&str] =
        &[START_EVENT, CATCH_EVENT, BOUNDARY_EVENT, EVENT_SUB_PROCESS, EVENT_BASED_GATEWAY];
    /// The kinds of timer definitions.
    pub const TIMER_TYPES: &[&str] = &["DATE", "DURATION", "CYCLE"];

    fn of(record: &TimerRecord, lookup: &mut Lookup<'_>) -> Self {
        let Some(definition) = lookup.definition(record.process_definition_key) else {
            return Self::default();
        };
        let process = &definition.process;
        let mut event = Self {
            bpmn_process_id: process.id.to_string(),
            version: definition.version,
            ..Self::default()
        };
        let Some((_, element)) = process.find(&record.target_element_id) else { return event };
        let (event_type, is_interrupting) = event_type(process, element);
        (event.name, event.event_type) = (element.name.to_string(), event_type.to_owned());
        event.is_interrupting = is_interrupting;
        if let Some(EventDefinition::Timer(timer)) = element.kind.event() {
            event.timer_type.push_str(match timer.kind {
                TimerKind::Date => "DATE",
                TimerKind::Duration => "DURATION",
                TimerKind::Cycle => "CYCLE",
            });
            event.definition = match &timer.value {
                ModelValue::Static(text) => text.to_string(),
                ModelValue::Expression(expression) => format!("={}", expression.text()),
            };
        }
        event
    }
}

/// The place of an event, and whether it interrupts.
fn event_type(process: &Process, event: &Element) -> (&'static str, bool) {
    let around = event.scope.map(|it| &process.element(it).kind);
    let flows = event.incoming.iter().filter_map(|it| process.flow(*it));
    let mut sources = flows.map(|flow| &process.element(flow.source).kind);
    let is_behind_gateway = sources.any(|it| matches!(it, ElementKind::EventBasedGateway { .. }));
    match (&event.kind, around) {
        (ElementKind::BoundaryEvent(boundary), _) => (BOUNDARY_EVENT, boundary.interrupting),
        (ElementKind::StartEvent(_), Some(ElementKind::EventSubProcess(scope))) => {
            (EVENT_SUB_PROCESS, scope.interrupting)
        }
        (ElementKind::StartEvent(_), _) => (START_EVENT, false),
        _ if is_behind_gateway => (EVENT_BASED_GATEWAY, false),
        _ => (CATCH_EVENT, false),
    }
}

skep_protocol::messages! {
    /// A pending timer.
    pub struct Timer {
        /// Its key.
        pub key: Key = 1,
        /// Its record.
        pub record: TimerRecord = 2,
        /// Its event.
        pub event: TimerEvent = 3,
        /// The top of the call hierarchy; 0 for a start event.
        pub root_process_instance_key: Key = 4,
        /// Whether its process instance is suspended.
        pub is_suspended: bool = 5,
    }
}

impl Timer {
    /// How often it still fires; -1 without end.
    #[must_use]
    pub fn repetitions(&self) -> i32 {
        repetitions(&self.record)
    }
}

/// `R0` fires once. The retry timer of a start event with an incident starts nothing.
fn repetitions(record: &TimerRecord) -> i32 {
    if record.repetitions == 0 && record.incident_key == NO_KEY { 1 } else { record.repetitions }
}

/// A [`Timer`] that borrows its parts: most rows of a scan are not on the page.
struct Candidate<'a> {
    key: Key,
    record: &'a TimerRecord,
    event: &'a TimerEvent,
    root_process_instance_key: Key,
    is_suspended: bool,
}

impl<'a> Candidate<'a> {
    fn get(&self, field: i32) -> Cell<'a> {
        let (record, event) = (self.record, self.event);
        match TimerField::try_from(field).unwrap_or(TimerField::TimerKey) {
            TimerField::DueDate => Cell::Number(record.due_date_ms),
            TimerField::TimerKey => Cell::key(self.key),
            TimerField::OriginalDueDate => {
                record.original_due_date_ms.map_or(Cell::Missing, Cell::Number)
            }
            TimerField::Repetitions => Cell::Number(repetitions(record).into()),
            TimerField::EventType => Cell::Text(&event.event_type),
            TimerField::TimerType => Cell::Text(&event.timer_type),
            TimerField::ElementId => Cell::Text(&record.target_element_id),
            TimerField::ElementInstanceKey => Cell::key(record.element_instance_key),
            TimerField::ProcessInstanceKey => Cell::key(record.process_instance_key),
            TimerField::RootProcessInstanceKey => Cell::key(self.root_process_instance_key),
            TimerField::ProcessDefinitionId => Cell::Text(&event.bpmn_process_id),
            TimerField::ProcessDefinitionKey => Cell::key(record.process_definition_key),
            TimerField::IsSuspended => Cell::Number(self.is_suspended.into()),
            TimerField::IncidentKey => Cell::key(record.incident_key),
            TimerField::TenantId => Cell::tenant(&record.tenant_id),
        }
    }
}

impl Row for Candidate<'_> {
    fn cell(&self, field: i32) -> Cell<'_> {
        self.get(field)
    }
}

impl Row for Timer {
    fn cell(&self, field: i32) -> Cell<'_> {
        let candidate = Candidate {
            key: self.key,
            record: &self.record,
            event: &self.event,
            root_process_instance_key: self.root_process_instance_key,
            is_suspended: self.is_suspended,
        };
        candidate.get(field)
    }
}

/// A half-open range of the table `timers`.
type Range = ((Key, Key), (Key, Key));

/// The rows that a search has yet to read.
enum Source {
    /// A half-open range of the index of due dates.
    DueDates((i64, Key), (i64, Key)),
    /// A stack of ranges, and then the timers of the element instances of a walk.
    Ranges(Vec<Range>, Walk),
}

/// A search in progress.
pub(super) struct Scan {
    draft: Draft<Timer>,
    /// `None` after the last row.
    source: Option<Source>,
    /// The key of the only timer that can match.
    only: Option<Key>,
    /// By process definition and element id.
    events: BTreeMap<Key, BTreeMap<String, TimerEvent>>,
    /// A condition or the order needs the root process instance, which may cost a read.
    needs_root: bool,
}

impl Scan {
    pub(super) fn new(search: Search) -> Self {
        let only = named_keys(&search, TimerField::TimerKey).filter(|it| it.len() == 1);
        let only = only.and_then(|it| it.first().copied());
        let source = source(&search, only);
        let in_order = matches!(source, Source::DueDates(..));
        let needs_root = search.fields().any(|it| it == TimerField::RootProcessInstanceKey as i32);
        let draft = Draft::new(search, in_order);
        Self { draft, source: Some(source), only, events: BTreeMap::new(), needs_root }
    }

    /// Continues for one slice, and returns the page once it is complete.
    pub(super) fn advance(&mut self, lookup: &mut Lookup<'_>) -> Option<Page<Timer>> {
        let Some(source) = self.source.take() else {
            return self.draft.complete(lookup, |timer, lookup| {
                timer.root_process_instance_key = root(&timer.record, lookup);
            });
        };
        self.source = match source {
            Source::DueDates(from, to) => self.scan_due_dates(from, to, lookup),
            Source::Ranges(ranges, walk) => self.scan_ranges(ranges, walk, lookup),
        };
        if self.source.is_none() {
            self.draft.finish();
        }
        None
    }

    fn scan_due_dates(
        &mut self,
        mut from: (i64, Key),
        to: (i64, Key),
        lookup: &mut Lookup<'_>,
    ) -> Option<Source> {
        // Once the matches are counted, the scan skips to the cursor.
        if let Some(due_ms) = self.draft.begins_behind()
            && let Some(Cell::Number(key)) = self.draft.search.after.get(1).map(Value::cell)
        {
            from = from.max((due_ms.cast_signed(), key.cast_unsigned()));
        }
        if from >= to {
            return None;
        }
        let (state, mut rest) = (lookup.state, None);
        state.timer_due_dates.scan(&from, Some(&to), &mut |&(due_ms, key), element| {
            if lookup.is_over() {
                rest = Some(Source::DueDates((due_ms, key), to));
                return ControlFlow::Break(());
            }
            if let Some(record) = state.timers.get(&(*element, key)) {
                self.offer(key, &record, lookup);
            }
            if self.draft.has_all() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        rest
    }

    fn scan_ranges(
        &mut self,
        mut ranges: Vec<Range>,
        mut walk: Walk,
        lookup: &mut Lookup<'_>,
    ) -> Option<Source> {
        let (state, mut is_done) = (lookup.state, false);
        while !is_done && !lookup.is_over() {
            let Some((from, to)) = ranges.pop() else {
                ranges.extend(walk.next(state, lookup.left()).into_iter().map(of_element));
                is_done = ranges.is_empty();
                continue;
            };
            state.timers.scan(&from, Some(&to), &mut |&(element, key), record| {
                if lookup.is_over() {
                    ranges.push(((element, key), to));
                    return ControlFlow::Break(());
                }
                if self.only.is_none_or(|only| only == key) {
                    self.offer(key, record, lookup);
                    is_done = self.only.is_some() || self.draft.has_all();
                } else {
                    lookup.spend(1);
                }
                if is_done { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            });
            lookup.spend(1);
        }
        (!is_done).then_some(Source::Ranges(ranges, walk))
    }

    /// Offers a timer to the page, if the caller may read it and it matches.
    fn offer(&mut self, key: Key, record: &TimerRecord, lookup: &mut Lookup<'_>) {
        lookup.spend(COMPLETED_ROWS);
        let events = self.events.entry(record.process_definition_key).or_default();
        let id = &record.target_element_id;
        if !events.contains_key(id) {
            events.insert(id.clone(), TimerEvent::of(record, lookup));
        }
        let Some(event) = events.get(id) else { return };
        let may_read = |rights: &Rights| {
            rights.has_tenant(&record.tenant_id)
                && rights.allows(READ_INSTANCE, &event.bpmn_process_id)
        };
        if !lookup.rights.is_none_or(may_read) {
            return;
        }
        let root_process_instance_key = if self.needs_root { root(record, lookup) } else { NO_KEY };
        let is_suspended = lookup.state.is_suspended(record.process_instance_key);
        let row = Candidate { key, record, event, root_process_instance_key, is_suspended };
        lookup.spend(work(&self.draft.search, &row));
        if self.draft.search.matches(&row) {
            self.draft.offer(&row, || Timer {
                key,
                record: record.clone(),
                event: event.clone(),
                root_process_instance_key,
                is_suspended,
            });
        }
    }
}

fn root(record: &TimerRecord, lookup: &Lookup<'_>) -> Key {
    lookup.root_of(record.root_process_instance_key, record.process_instance_key)
}

/// The keys that a condition limits a field to.
fn named_keys(search: &Search, field: TimerField) -> Option<BTreeSet<Key>> {
    let mut conditions = search.conditions.iter();
    let condition = conditions.find(|it| it.field == field as i32 && it.test() == Test::In)?;
    Some(keys(condition).collect())
}

/// The rows that can match, or some more.
fn source(search: &Search, only: Option<Key>) -> Source {
    if let Some(elements) = named_keys(search, TimerField::ElementInstanceKey) {
        return Source::Ranges(elements.into_iter().map(of_element).collect(), Walk::default());
    }
    if let Some(instances) = named_keys(search, TimerField::ProcessInstanceKey) {
        return Source::Ranges(Vec::new(), Walk::through(instances));
    }
    if let Some(key) = only {
        return Source::Ranges(around(key), Walk::default());
    }
    let ascending = |field: TimerField| Order { field: field as i32, descending: false };
    if search.order != [ascending(TimerField::DueDate), ascending(TimerField::TimerKey)] {
        return Source::Ranges(vec![((NO_KEY, NO_KEY), (Key::MAX, NO_KEY))], Walk::default());
    }
    let (mut first_ms, mut last_ms) = (i64::MIN, i64::MAX);
    for condition in search.conditions.iter().filter(|it| it.field == TimerField::DueDate as i32) {
        match (condition.test(), condition.operands.first().map(Value::cell)) {
            (Test::Above | Test::AtLeast, Some(Cell::Number(ms))) => first_ms = first_ms.max(ms),
            (Test::Below | Test::AtMost, Some(Cell::Number(ms))) => last_ms = last_ms.min(ms),
            _ => {}
        }
    }
    Source::DueDates((first_ms, NO_KEY), (last_ms, Key::MAX))
}

fn of_element(key: Key) -> Range {
    ((key, NO_KEY), (key, Key::MAX))
}

/// Where one timer can be, as an exponential search: its element instance usually has a slightly smaller key.
fn around(key: Key) -> Vec<Range> {
    let key = key.clamp(1, Key::MAX - 1);
    // A start event has no element instance.
    let mut ranges = vec![((NO_KEY, key), (NO_KEY, key + 1))];
    let (mut end, mut width): (Key, u64) = (key, 16);
    while end > 1 {
        let start = end.saturating_sub(width).max(1);
        ranges.push(((start, NO_KEY), (end, NO_KEY)));
        (end, width) = (start, width.saturating_mul(2));
    }
    ranges.push(((key, NO_KEY), (Key::MAX, NO_KEY)));
    ranges.reverse();
    ranges
}
