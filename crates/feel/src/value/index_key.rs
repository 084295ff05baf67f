//! An ordered key under which equal values meet, so that a list is deduplicated without comparing all pairs.

use std::sync::Arc;

use super::Value;
use crate::temporal::{Date, DaysTimeDuration, Moment, YearsMonthsDuration};
use crate::{Dialect, Number};

/// Equal values have equal keys. Values with equal keys still have to be compared.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum IndexKey {
    Boolean(bool),
    Number(Number),
    String(Arc<str>),
    Date(Date),
    Instant(i128),
    DaysTime(DaysTimeDuration),
    YearsMonths(YearsMonthsDuration),
    Sequence(Vec<IndexKey>),
    Context(Vec<(Arc<str>, IndexKey)>),
    Other,
}

impl IndexKey {
    /// Recurses no deeper than values may nest.
    pub(crate) fn of(value: &Value, dialect: Dialect) -> Self {
        let of = |value: &Value| Self::of(value, dialect);
        match value {
            Value::Boolean(it) => Self::Boolean(*it),
            Value::Number(it) => Self::Number(*it),
            Value::String(it) => Self::String(it.clone()),
            Value::Date(it) => Self::Date(*it),
            Value::Time(it) if dialect == Dialect::Camunda => Self::Instant(it.in_utc()),
            Value::DateTime(it) if dialect == Dialect::Camunda => Self::Instant(it.in_utc()),
            Value::DaysTimeDuration(it) => Self::DaysTime(*it),
            Value::YearsMonthsDuration(it) => Self::YearsMonths(*it),
            Value::List(list) => Self::Sequence(list.iter().map(|it| of(&it)).collect()),
            Value::Range(range) => Self::Sequence(vec![of(&range.start), of(&range.end)]),
            Value::Context(context) => {
                let entries = context.entries().iter().map(|(name, it)| (name.clone(), of(it)));
                let mut entries = Vec::from_iter(entries);
                entries.sort_unstable();
                Self::Context(entries)
            }
            // In DMN a time without an offset takes that of the other, so equality is not transitive.
            Value::Time(_) | Value::DateTime(_) | Value::Null | Value::Function(_) => Self::Other,
        }
    }
}
