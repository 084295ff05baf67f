//! The table `rollup`: what a row contributes to it, and how changes are aggregated before they are written.

use std::collections::BTreeMap;

use compact_str::CompactString;
use prost::Message;
use rusqlite::types::{FromSql, Type};
use rusqlite::{OptionalExtension, Row, Transaction, params};
use skep_protocol::{ElementType, Key};

use crate::analytics::{Counts, Histogram, Metrics};
use crate::entity::state::{ElementState, InstanceState};
use crate::entity::{ElementInstance, Incident, ProcessInstance};
use crate::packed::ELEMENTS;
use crate::packed::block::PackedRow;
use crate::schema::MINUTE_MS;

/// The bucket widths in milliseconds, each a multiple of the one before: a minute, an hour and a UTC day.
pub(crate) const WIDTHS: [i64; 3] = [MINUTE_MS, 60 * MINUTE_MS, 24 * 60 * MINUTE_MS];

/// The element id of the rollups and counts of process instances: the empty string.
///
/// It points into a literal. `""` has a dangling pointer, for which `memcmp` with AVX-512 takes a microcode assist on each call.
pub(crate) const PROCESS_ID: &str = "-".split_at(0).0;

/// Values of [`Fact::kind`]. The triggers of schema 5 have the same numbers.
const PROCESS: i32 = ElementType::Process as i32;
const INCIDENT: i32 = -1;

/// Scopes that the engine adds around the instances of an element. Counting them would count the element twice.
const WRAPPERS: [i32; 2] =
    [ElementType::MultiInstanceBody as i32, ElementType::AdHocSubProcessInnerInstance as i32];

const COMPLETED: u8 = ElementState::Completed as u8;
const _: () = assert!(PROCESS == 1 && COMPLETED == InstanceState::Completed as u8);

/// The columns of a process instance, element instance or incident that its rollups depend on.
#[derive(Clone, Copy, Default)]
pub(crate) struct Fact<'a> {
    /// An element type, or [`INCIDENT`].
    pub(crate) kind: Option<i32>,
    pub(crate) definition: Option<Key>,
    pub(crate) element_id: Option<&'a str>,
    pub(crate) state: Option<u8>,
    pub(super) started: Option<i64>,
    pub(super) ended: Option<i64>,
}

impl<'a> Fact<'a> {
    pub(super) fn of_instance(row: &ProcessInstance) -> Self {
        let ProcessInstance { definition, state, started, ended, .. } = *row;
        Self { kind: Some(PROCESS), definition, element_id: None, state, started, ended }
    }

    pub(super) fn of_element(row: &'a ElementInstance) -> Self {
        let ElementInstance { kind, definition, state, started, ended, .. } = *row;
        Self { kind, definition, element_id: row.element_id.as_deref(), state, started, ended }
    }

    pub(super) fn of_incident(row: &'a Incident) -> Self {
        let (definition, element_id) = (row.definition, row.element_id.as_deref());
        Self {
            kind: Some(INCIDENT),
            definition,
            element_id,
            started: row.created,
            ..Self::default()
        }
    }

    /// Reads a row that has these columns in this order.
    pub(crate) fn read(row: &'a Row<'_>) -> rusqlite::Result<Self> {
        Ok(Self {
            kind: row.get(0)?,
            definition: row.get(1)?,
            element_id: row.get_ref(2)?.as_str_or_null()?,
            state: row.get(3)?,
            started: row.get(4)?,
            ended: row.get(5)?,
        })
    }

    /// Reads a packed element instance.
    pub(crate) fn of_packed(row: PackedRow<'a>) -> rusqlite::Result<Self> {
        Ok(Self {
            kind: FromSql::column_result(row.value(const { ELEMENTS.column("kind") }))?,
            definition: FromSql::column_result(row.value(const { ELEMENTS.column("definition") }))?,
            element_id: row.value(const { ELEMENTS.column("element_id") }).as_str_or_null()?,
            state: FromSql::column_result(row.value(const { ELEMENTS.column("state") }))?,
            started: FromSql::column_result(row.value(const { ELEMENTS.column("started") }))?,
            ended: FromSql::column_result(row.value(const { ELEMENTS.column("ended") }))?,
        })
    }

    /// The row after an upsert of `self` over `before`.
    pub(super) fn over(self, before: Self) -> Self {
        Self {
            kind: self.kind.or(before.kind),
            definition: self.definition.or(before.definition),
            element_id: self.element_id.or(before.element_id),
            state: self.state.or(before.state),
            started: self.started.or(before.started),
            ended: self.ended.or(before.ended),
        }
    }
}

/// Pending changes of the rollups, by the start of a minute, definition and element id.
#[derive(Default)]
pub(crate) struct Delta(BTreeMap<(i64, Key), BTreeMap<CompactString, Metrics>>);

impl Delta {
    /// Adds a row with a `sign` of 1, and subtracts it with -1.
    pub(crate) fn count(&mut self, fact: Fact<'_>, sign: i64) {
        let (Some(kind), Some(definition)) = (fact.kind, fact.definition) else { return };
        let element = fact.element_id.filter(|id| *id != PROCESS_ID);
        // A view that was rebuilt from the state of an early release has 0 for an unknown start.
        let started = fact.started.filter(|ms| *ms > 0);
        if kind == INCIDENT {
            let Some(raised) = started else { return };
            for id in element.into_iter().chain([PROCESS_ID]) {
                self.change(raised, definition, id, |it| it.counts.incidents += sign);
            }
            return;
        }
        let id = if kind == PROCESS { Some(PROCESS_ID) } else { element };
        let Some(id) = id.filter(|_| !WRAPPERS.contains(&kind)) else { return };
        // Most rows end in the minute of their start, and then need one lookup.
        let minute = |ms| floor(ms, MINUTE_MS);
        let starts_with_end = started.is_some() && started.map(minute) == fact.ended.map(minute);
        if let Some(started) = started.filter(|_| !starts_with_end) {
            self.change(started, definition, id, |it| it.counts.started += sign);
        }
        let Some(ended) = fact.ended else { return };
        let is_completed = fact.state == Some(COMPLETED);
        self.change(ended, definition, id, |Metrics { counts, durations }| {
            counts.started += if starts_with_end { sign } else { 0 };
            *(if is_completed { &mut counts.completed } else { &mut counts.canceled }) += sign;
            // A task that a timer interrupts has still waited. The duration of a canceled process is meaningless.
            if let Some(started) = started.filter(|_| is_completed || kind != PROCESS) {
                durations.record(ended.saturating_sub(started), sign);
            }
        });
    }

    fn change(&mut self, ms: i64, definition: Key, id: &str, change: impl FnOnce(&mut Metrics)) {
        let elements = self.0.entry((floor(ms, MINUTE_MS), definition)).or_default();
        // The id is copied only for its first event.
        match elements.get_mut(id) {
            Some(metrics) => change(metrics),
            None => change(elements.entry(id.into()).or_default()),
        }
    }

    /// Writes each affected rollup once, and deletes those that become empty.
    pub(crate) fn write(&self, transaction: &Transaction<'_>) -> rusqlite::Result<()> {
        let mut rollups: BTreeMap<(i64, i64, Key, &str), Metrics> = BTreeMap::new();
        for ((minute, definition), elements) in &self.0 {
            for (id, metrics) in elements.iter().filter(|(_, it)| !it.is_zero()) {
                for width in WIDTHS {
                    let key = (width, floor(*minute, width), *definition, id.as_str());
                    rollups.entry(key).or_default().add(metrics);
                }
            }
        }
        if rollups.is_empty() {
            return Ok(());
        }
        let mut select = transaction.prepare_cached(
            "SELECT started, completed, canceled, incidents, durations FROM rollup
             WHERE width = ? AND start = ? AND definition = ? AND element_id = ?",
        )?;
        let mut replace =
            transaction.prepare_cached("REPLACE INTO rollup VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)")?;
        let mut delete = transaction.prepare_cached(
            "DELETE FROM rollup WHERE width = ? AND start = ? AND definition = ? AND element_id = ?",
        )?;
        for (key, mut metrics) in rollups {
            if let Some(stored) = select.query_row(key, read_metrics).optional()? {
                metrics.add(&stored);
            }
            if metrics.is_zero() {
                delete.execute(key)?;
                continue;
            }
            let (width, start, definition, id) = key;
            let Counts { started, completed, canceled, incidents } = metrics.counts;
            let durations = metrics.durations.encode_to_vec();
            replace.execute(params![
                width, start, definition, id, started, completed, canceled, incidents, durations
            ])?;
        }
        Ok(())
    }
}

/// The start of the bucket that contains a time.
pub(crate) fn floor(ms: i64, width: i64) -> i64 {
    ms - ms.rem_euclid(width)
}

/// Reads a row that begins with `started, completed, canceled, incidents`.
pub(crate) fn read_counts(row: &Row<'_>) -> rusqlite::Result<Counts> {
    Ok(Counts {
        started: row.get(0)?,
        completed: row.get(1)?,
        canceled: row.get(2)?,
        incidents: row.get(3)?,
    })
}

/// Like [`read_counts`], with `durations` as the fifth column.
pub(crate) fn read_metrics(row: &Row<'_>) -> rusqlite::Result<Metrics> {
    let durations = Histogram::decode(row.get_ref(4)?.as_blob()?)
        .map_err(|error| rusqlite::Error::FromSqlConversionFailure(4, Type::Blob, error.into()))?;
    Ok(Metrics { counts: read_counts(row)?, durations })
}
