//! Statistics: each partition aggregates its rows, and the gateway merges and pages the groups.

pub(crate) mod reports;

use serde::ser::{Serialize, SerializeMap, Serializer};
use serde_json::Value;
use skep_rest_model::Key;
use skep_rest_model::statistics::JobActivity;
use skep_search::{Field, FieldKind, Kind, Test};
use skep_view::entity::PROCESS_INSTANCES;
use skep_view::{Group, Statistic, StatisticQuery, ViewQuery};

use super::merge::{Page, gather};
use super::request::Query;
use super::view::key_condition;
use crate::error::{GatewayError, Result};
use crate::json::{Json, non_empty, time};
use crate::service::Scope;

/// A statistic of the view, as the API presents it.
pub(crate) struct Report {
    statistic: &'static Statistic,
    /// Filters that a request must set, each to one value.
    pub(crate) required: &'static [&'static str],
    pub(crate) columns: &'static [Column],
}

/// A field of a report's items.
pub(crate) struct Column {
    pub(crate) name: &'static str,
    /// The index of its value in a [`Group`].
    index: u8,
    pub(crate) format: Format,
    sorts: bool,
    /// It identifies a group together with the column at index 0.
    is_also_key: bool,
}

/// How a column is written.
#[derive(Clone, Copy)]
pub(crate) enum Format {
    Text,
    OptionalText,
    Key,
    Integer,
    Boolean,
    Time,
    /// The name with that number.
    Choice(&'static [&'static str]),
    /// The size of a set.
    Distinct,
    /// A count, and in the next value the time of the last event.
    Activity,
}

impl Report {
    /// How many leading fields identify a group. An id does so only together with its tenant.
    fn keys(&self) -> usize {
        1 + usize::from(self.columns.iter().any(|column| column.is_also_key))
    }

    /// The fields that requests can name, keys first.
    pub(crate) fn fields(&self) -> Vec<Field> {
        let mut sorts: Vec<&Column> = self.columns.iter().filter(|column| column.sorts).collect();
        sorts.sort_by_key(|column| (column.index > 0, !column.is_also_key, column.index));
        let sorts = sorts
            .iter()
            .map(|it| Field::new(it.name, it.index.into(), FieldKind::Text).only_sorts());
        let mut fields: Vec<Field> = sorts.collect();
        if fields.is_empty() {
            fields.push(Field::new("", 0, FieldKind::Text).only_sorts());
        }
        fields.extend(self.statistic.over.fields().into_iter().map(Field::only_filters));
        fields
    }

    pub(crate) fn name(&self) -> &'static str {
        self.statistic.name
    }
}

/// A group as an item of the response.
struct Item<'a>(&'a Report, &'a Group);

impl Serialize for Item<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let (Self(report, group), mut item) = (self, serializer.serialize_map(None)?);
        for &Column { name, index, format, .. } in report.columns {
            let index = usize::from(index);
            let (number, text) = (group.number(index), group.text(index));
            match format {
                Format::Text => item.serialize_entry(name, text),
                Format::OptionalText => item.serialize_entry(name, &non_empty::<&str>(text)),
                Format::Key => item.serialize_entry(name, &Key::from(number.cast_unsigned())),
                Format::Integer => item.serialize_entry(name, &number),
                Format::Boolean => item.serialize_entry(name, &(number != 0)),
                Format::Time => item.serialize_entry(name, &time(number)),
                Format::Choice(names) => {
                    let choice = usize::try_from(number).ok().and_then(|it| names.get(it));
                    item.serialize_entry(name, choice.unwrap_or(&"UNKNOWN"))
                }
                Format::Distinct => item.serialize_entry(name, &group.members(index)),
                Format::Activity => item.serialize_entry(name, &activity(group, index)),
            }?;
        }
        item.end()
    }
}

/// The count at `index`, and the time of the last event, which follows it.
pub(crate) fn activity(group: &Group, index: usize) -> JobActivity {
    JobActivity { count: group.number(index), last_updated_at: group.time(index + 1).map(time) }
}

/// A parsed request for a report.
pub(crate) struct Aggregation {
    report: &'static Report,
    query: Query,
    step_ms: i64,
    counts_instances: bool,
}

impl Aggregation {
    /// Parses a request body.
    pub(crate) fn read(report: &'static Report, body: &Value) -> Result<Self> {
        let query = Query::read(body, &report.fields(), report.keys())?;
        let aggregation = Self { report, query, step_ms: 0, counts_instances: false };
        let lacks = |name: &&&str| aggregation.single_value(name).is_none();
        let missing: Vec<&str> = report.required.iter().filter(lacks).copied().collect();
        if !missing.is_empty() {
            return Err(GatewayError::invalid(format!(
                "Expected one value for each of these filters: {}",
                missing.join(", ")
            )));
        }
        Ok(aggregation)
    }

    /// Adds the condition that a field or relation matches `key`.
    pub(crate) fn with_key(mut self, name: &str, key: i64) -> Self {
        self.query.conditions.extend(key_condition(self.report.statistic.over, name, key));
        self
    }

    /// Makes element statistics count process instances instead of tokens.
    pub(crate) fn counting_instances(self) -> Self {
        Self { counts_instances: true, ..self }
    }

    /// Sets the bucket width of a time series.
    pub(crate) fn in_steps(self, step_ms: i64) -> Self {
        Self { step_ms, ..self }
    }

    /// The value of a filter that has exactly one.
    fn single_value(&self, name: &str) -> Option<&Kind> {
        let fields = self.report.statistic.over.fields();
        let number = fields.iter().find(|field| field.name == name)?.number;
        let mut conditions = self.query.conditions.iter().filter(|it| it.field == number);
        match (conditions.next(), conditions.next()) {
            (Some(it), None) if it.test() == Test::In && it.operands.len() == 1 => {
                it.operands.first()?.kind.as_ref()
            }
            _ => None,
        }
    }

    /// The numeric value of a filter; a time is in epoch milliseconds.
    pub(crate) fn number(&self, name: &str) -> Option<i64> {
        match self.single_value(name)? {
            Kind::Number(number) => Some(*number),
            Kind::Text(_) => None,
        }
    }
}

impl Scope {
    /// All groups of a report, merged over the partitions.
    pub(crate) async fn aggregate(&self, request: &Aggregation) -> Result<Vec<Group>> {
        let statistic = request.report.statistic;
        let partitions = self.view_partitions(statistic.over, &request.query)?;
        let query = ViewQuery::Count(StatisticQuery {
            statistic: statistic.name.to_owned(),
            search: request.query.filter(),
            step_ms: request.step_ms,
            counts_instances: request.counts_instances,
        });
        let parts =
            gather(partitions, |partition| self.read_view(partition, query.clone())).await?;
        Ok(statistic.merge(parts.into_iter().flat_map(|part| part.groups)))
    }

    /// The requested page of a report.
    pub(crate) async fn report(&self, request: &Aggregation) -> Result<Page> {
        let groups = self.aggregate(request).await?;
        Ok(Page::of_rows(&request.query, groups, |group| Json::of(&Item(request.report, group))))
    }

    /// All groups of a report about one process instance.
    pub(crate) async fn aggregate_instance(
        &self,
        report: &'static Report,
        key: i64,
    ) -> Result<Vec<Group>> {
        let request = Aggregation::read(report, &Value::Null)?.with_key("processInstanceKey", key);
        let groups = self.aggregate(&request).await?;
        if groups.is_empty() {
            self.check_permission(&PROCESS_INSTANCES, key).await?;
        }
        Ok(groups)
    }
}
