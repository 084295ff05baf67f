//! The element statistics of a definition: the process instances at each element, each counted once.

use std::collections::BTreeMap;

use prost::Message;
use rusqlite::{Row, params_from_iter};
use skep_search::Value;

use super::filter::Query;
use super::plan::{self, Plan};
use super::range::{RangeReader, Rows};
use super::scan::{self, Goal, Scan};
use super::zoned::Zones;
use super::{Context, Progress};
use crate::error::ViewError;
use crate::limits::RESPONSE_BYTES_MAX;
use crate::request::ViewResponse;
use crate::statistic::Group;
use crate::zone;
use crate::zone::summary::{Counters, Visit};

/// The columns of the statistic after the element id.
const ACTIVE: usize = 0;
const CANCELED: usize = 1;
const INCIDENTS: usize = 2;
const COMPLETED: usize = 3;

/// The columns of [`crate::statistic::ELEMENTS`] over the elements `e` that meet a condition. A last one has the instances
/// whose active elements all have an incident, which zones count as active.
pub(super) fn sql(condition: &str) -> String {
    format!(
        "SELECT id, sum(is_free), sum(is_canceled), sum(is_stuck), sum(is_completed), sum(is_active AND NOT is_free) FROM ( \
         SELECT e.element_id AS id, max(e.state IS 0 AND e.kind IS NOT 19) AS is_active, \
         max(e.state IS 0 AND e.kind IS NOT 19 AND e.key NOT IN (SELECT place FROM trouble)) AS is_free, \
         max(e.state IS 2 AND e.kind IS NOT 19) AS is_canceled, max(e.state IS 1 AND e.kind IS NOT 19) AS is_completed, \
         max(e.key IN (SELECT place FROM trouble) AND (e.kind IS NOT 19 OR EXISTS (SELECT 1 FROM trouble t \
         CROSS JOIN incident i ON i.key = t.incident WHERE t.place = e.key AND i.element = e.key))) AS is_stuck \
         FROM all_element e WHERE e.instance IN (SELECT p.key $found) AND {condition} AND +e.element_id IS NOT NULL \
         GROUP BY +e.instance, +e.element_id) GROUP BY id"
    )
}

/// What to take from a row of [`sql`].
#[derive(Clone, Copy)]
pub(super) enum Part {
    All,
    /// What the zones know: the counts as if there were no incident.
    WithoutIncidents,
    /// The difference between those two.
    Incidents,
}

/// The counts by element id.
#[derive(Default)]
pub(super) struct Visits(BTreeMap<String, [i64; 4]>);

impl Visits {
    pub(super) fn add_row(&mut self, row: &Row<'_>, part: Part) -> rusqlite::Result<()> {
        let (id, free, canceled, stuck, completed, only_stuck): (String, i64, i64, i64, i64, i64) =
            row.try_into()?;
        let more = match part {
            Part::All => [free, canceled, stuck, completed],
            Part::WithoutIncidents => [free + only_stuck, canceled, 0, completed],
            Part::Incidents => [-only_stuck, 0, stuck, 0],
        };
        self.0.entry(id).or_default().iter_mut().zip(more).for_each(|(count, more)| *count += more);
        Ok(())
    }

    /// Adds the result of one statement over the instances that match the search and a condition.
    fn add_query(&mut self, context: Context<'_>, part: Part) -> Result<(), ViewError> {
        let mut query = Query::new(context.connection, context.caller);
        let (instances, elements) = match part {
            Part::Incidents => ("p.key IN (SELECT place FROM trouble)", "e.ended IS NULL"),
            Part::All | Part::WithoutIncidents => ("1", "1"),
        };
        query.probes = matches!(part, Part::Incidents);
        query.conditions(context.entity, context.search)?;
        let filter = if query.probes { format!("+({})", query.sql) } else { query.sql };
        let found = format!("FROM {} WHERE {instances} AND {filter}", context.entity.from);
        let mut select =
            context.connection.prepare_cached(&sql(elements).replace("$found", &found))?;
        let mut rows = select.query(params_from_iter(query.parameters))?;
        while let Some(row) = rows.next()? {
            self.add_row(row, part)?;
        }
        Ok(())
    }

    /// From the summaries, and the rows of the leaves that match in part; `None` if those are too many.
    fn of_zones(context: Context<'_>, zones: &mut Zones<'_>) -> Result<Option<Self>, ViewError> {
        let (mut visits, mut counters) = (Self::default(), Counters::default());
        let Some([whole, partial]) = zones.split()? else { return Ok(None) };
        let mut reader = RangeReader::new(context, Rows::InLeaf(zones.source), &sql("1"))?;
        if !zones.spend(partial.iter().map(|it| reader.cost(it.summary.keys())).sum()) {
            return Ok(None);
        }
        for node in &whole {
            counters.add_all(&node.summary.counters, 1);
        }
        for leaf in &partial {
            reader.read_leaf(leaf, |row| visits.add_row(row, Part::WithoutIncidents))?;
        }
        let has_open = whole.iter().chain(&partial).any(|it| it.id.group.is_open);
        for (label, count) in counters.iter() {
            let (number, column) = match label.element() {
                Some((number, Visit::Active)) => (number, ACTIVE),
                Some((number, Visit::Canceled)) => (number, CANCELED),
                Some((number, Visit::Completed)) => (number, COMPLETED),
                Some((_, Visit::Any | Visit::Open)) | None => continue,
            };
            visits.0.entry(zone::element_id(context.connection, number)?).or_default()[column] +=
                count;
        }
        if has_open {
            visits.add_query(context, Part::Incidents)?;
        }
        Ok(Some(visits))
    }

    pub(super) fn response(self) -> Result<ViewResponse, ViewError> {
        let counted = self.0.into_iter().filter(|(_, counts)| *counts != [0; 4]);
        let groups = counted.map(|(id, counts)| {
            let counts = [ACTIVE, CANCELED, INCIDENTS, COMPLETED].map(|it| Value::from(counts[it]));
            Group { values: [Value::from(id.as_str())].into_iter().chain(counts).collect() }
        });
        let response = ViewResponse { groups: groups.collect(), ..ViewResponse::default() };
        if response.encoded_len() > RESPONSE_BYTES_MAX {
            return Err(ViewError::TooManyGroups { groups: response.groups.len() - 1 });
        }
        Ok(response)
    }
}

/// Runs the next step; `None` if it needs another.
pub(super) fn step(
    context: Context<'_>,
    progress: &mut Progress,
) -> Result<Option<ViewResponse>, ViewError> {
    if progress.scan.is_some() {
        return scan::resume(context, &mut progress.scan);
    }
    let Plan::Zoned(mut zones) = plan::choose(context, progress.is_slow)? else {
        let mut visits = Visits::default();
        visits.add_query(context, Part::All)?;
        return visits.response().map(Some);
    };
    let visits = Visits::of_zones(context, &mut zones)?;
    if visits.is_none() {
        progress.scan = Some(Scan::of_zones(zones.source, Goal::Visits(Visits::default())));
    }
    visits.map(Visits::response).transpose()
}
