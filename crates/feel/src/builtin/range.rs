//! Relations between points and ranges (Allen's interval algebra).

use std::cmp::Ordering;

use super::{Call, Implementation, Outcome, Overload, null};
use crate::evaluate::{Failure, shown};
use crate::node::Comparison;
use crate::value::order;
use crate::{Dialect, Value};

// With both names, Camunda's `before` and `after` take `point` first, whatever the order of the call.
pub(super) static FUNCTIONS: &[Overload] = &[
    Overload::new("before", &["a", "b"], BEFORE).only(Dialect::Camunda),
    Overload::new("before", &["point1", "point2"], BEFORE),
    Overload::new("before", &["point", "range"], BEFORE),
    Overload::new("before", &["range", "point"], BEFORE).only(Dialect::Dmn),
    Overload::new("before", &["range1", "range2"], BEFORE),
    Overload::new("after", &["a", "b"], AFTER).only(Dialect::Camunda),
    Overload::new("after", &["point1", "point2"], AFTER),
    Overload::new("after", &["point", "range"], AFTER),
    Overload::new("after", &["range", "point"], AFTER).only(Dialect::Dmn),
    Overload::new("after", &["range1", "range2"], AFTER),
    Overload::new("meets", &["range1", "range2"], MEETS),
    Overload::new("met by", &["range1", "range2"], MET_BY),
    Overload::new("overlaps", &["range1", "range2"], OVERLAPS),
    Overload::new("overlaps before", &["range1", "range2"], OVERLAPS_BEFORE),
    Overload::new("overlaps after", &["range1", "range2"], OVERLAPS_AFTER),
    Overload::new("finishes", &["a", "b"], FINISHES).only(Dialect::Camunda),
    Overload::new("finishes", &["point", "range"], FINISHES),
    Overload::new("finishes", &["range1", "range2"], FINISHES),
    Overload::new("finished by", &["a", "b"], FINISHED_BY).only(Dialect::Camunda),
    Overload::new("finished by", &["range", "point"], FINISHED_BY),
    Overload::new("finished by", &["range1", "range2"], FINISHED_BY),
    Overload::new("includes", &["a", "b"], INCLUDES).only(Dialect::Camunda),
    Overload::new("includes", &["range", "point"], INCLUDES),
    Overload::new("includes", &["range1", "range2"], INCLUDES),
    Overload::new("during", &["a", "b"], DURING).only(Dialect::Camunda),
    Overload::new("during", &["point", "range"], DURING),
    Overload::new("during", &["range1", "range2"], DURING),
    Overload::new("starts", &["a", "b"], STARTS).only(Dialect::Camunda),
    Overload::new("starts", &["point", "range"], STARTS),
    Overload::new("starts", &["range1", "range2"], STARTS),
    Overload::new("started by", &["a", "b"], STARTED_BY).only(Dialect::Camunda),
    Overload::new("started by", &["range", "point"], STARTED_BY),
    Overload::new("started by", &["range1", "range2"], STARTED_BY),
    Overload::new("coincides", &["a", "b"], COINCIDES).only(Dialect::Camunda),
    Overload::new("coincides", &["point1", "point2"], COINCIDES),
    Overload::new("coincides", &["range1", "range2"], COINCIDES),
    Overload::new("range", &["from"], range).only(Dialect::Dmn),
];

const BEFORE: Implementation = |call| relate(call, Shape::Any, before);
const AFTER: Implementation = |call| relate(call, Shape::Any, |a, b| before(b, a));
const MEETS: Implementation = |call| relate(call, Shape::Ranges, meets);
const MET_BY: Implementation = |call| relate(call, Shape::Ranges, |a, b| meets(b, a));
const OVERLAPS: Implementation = |call| relate(call, Shape::Ranges, overlaps);
const OVERLAPS_BEFORE: Implementation = |call| relate(call, Shape::Ranges, overlaps_before);
const OVERLAPS_AFTER: Implementation =
    |call| relate(call, Shape::Ranges, |a, b| overlaps_before(b, a));
const FINISHES: Implementation = |call| relate(call, Shape::InRange, finishes);
const FINISHED_BY: Implementation = |call| relate(call, Shape::OfRange, |a, b| finishes(b, a));
const INCLUDES: Implementation = |call| relate(call, Shape::OfRange, includes);
const DURING: Implementation = |call| relate(call, Shape::InRange, |a, b| includes(b, a));
const STARTS: Implementation = |call| relate(call, Shape::InRange, starts);
const STARTED_BY: Implementation = |call| relate(call, Shape::OfRange, |a, b| starts(b, a));
const COINCIDES: Implementation = |call| relate(call, Shape::Alike, coincides);

/// What the standard has a relation for: points, ranges, or a point and a range.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Shape {
    Any,
    Ranges,
    /// A point or range in a range.
    InRange,
    /// A range and what may be in it.
    OfRange,
    /// Two points or two ranges.
    Alike,
}

impl Shape {
    fn is_of(self, left: &Value, right: &Value) -> bool {
        let is_range = |value: &Value| matches!(value, Value::Range(_));
        match self {
            Shape::Any => true,
            Shape::Ranges => is_range(left) && is_range(right),
            Shape::InRange => is_range(right),
            Shape::OfRange => is_range(left),
            Shape::Alike => is_range(left) == is_range(right),
        }
    }
}

/// A range, or a point as the range of nothing but itself.
struct Interval<'a> {
    start: &'a Value,
    start_included: bool,
    end: &'a Value,
    end_included: bool,
    is_point: bool,
    /// How the bounds compare.
    dialect: Dialect,
}

impl<'a> Interval<'a> {
    fn of(value: &'a Value, dialect: Dialect) -> Interval<'a> {
        let (start, start_included, end, end_included) = match value {
            Value::Range(it) => (&it.start, it.start_included, &it.end, it.end_included),
            point => (point, true, point, true),
        };
        let is_point = !matches!(value, Value::Range(_));
        Interval { start, start_included, end, end_included, is_point, dialect }
    }
}

fn relate(
    call: &mut Call<'_, '_>,
    shape: Shape,
    relation: fn(&Interval<'_>, &Interval<'_>) -> Option<bool>,
) -> Outcome {
    let dialect = call.dialect();
    let (left, right) = (call.argument(0), call.argument(1));
    if dialect.is_dmn() && (!shape.is_of(left, right) || excludes(left) || excludes(right)) {
        return Err(Failure::Arguments);
    }
    if !dialect.is_dmn() && ![left, right].into_iter().all(has_comparable_endpoints) {
        return Err(Failure::Arguments);
    }
    let result = relation(&Interval::of(left, dialect), &Interval::of(right, dialect));
    result.map(Value::Boolean).ok_or(Failure::Arguments)
}

/// False for a range such as `[1..null]`, even if a relation needs only one of its endpoints.
fn has_comparable_endpoints(value: &Value) -> bool {
    let Value::Range(range) = value else { return true };
    order(&range.start, &range.end, Dialect::Camunda).is_some()
}

/// Whether the value is a range that is no interval: `(!= 5)`.
fn excludes(value: &Value) -> bool {
    matches!(value, Value::Range(range) if range.operator == Some(Comparison::NotEqual))
}

/// The range that a text says: two literals in brackets.
fn range(call: &mut Call<'_, '_>) -> Outcome {
    let text = call.text(0)?;
    call.evaluator.steps(text.len() as u64)?;
    match call.evaluator.range_of_text(text)? {
        Some(range) => Ok(range),
        None => null(format!("There is no range in '{}'", shown(call.argument(0)))),
    }
}

/// How two starts compare: at the same point one that is included comes first.
fn starts_order(a: &Interval<'_>, b: &Interval<'_>) -> Option<Ordering> {
    Some(order(a.start, b.start, a.dialect)?.then(b.start_included.cmp(&a.start_included)))
}

/// How two ends compare: at the same point one that is included comes last.
fn ends_order(a: &Interval<'_>, b: &Interval<'_>) -> Option<Ordering> {
    Some(order(a.end, b.end, a.dialect)?.then(a.end_included.cmp(&b.end_included)))
}

fn before(a: &Interval<'_>, b: &Interval<'_>) -> Option<bool> {
    Some(match order(a.end, b.start, a.dialect)? {
        Ordering::Less => true,
        Ordering::Equal => !(a.end_included && b.start_included),
        Ordering::Greater => false,
    })
}

fn meets(a: &Interval<'_>, b: &Interval<'_>) -> Option<bool> {
    Some(order(a.end, b.start, a.dialect)?.is_eq() && a.end_included && b.start_included)
}

fn overlaps(a: &Interval<'_>, b: &Interval<'_>) -> Option<bool> {
    Some(!before(a, b)? && !before(b, a)?)
}

fn overlaps_before(a: &Interval<'_>, b: &Interval<'_>) -> Option<bool> {
    Some(starts_order(a, b)?.is_lt() && overlaps(a, b)? && ends_order(a, b)?.is_le())
}

fn finishes(a: &Interval<'_>, b: &Interval<'_>) -> Option<bool> {
    Some(ends_order(a, b)?.is_eq() && (a.is_point || starts_order(a, b)?.is_ge()))
}

fn starts(a: &Interval<'_>, b: &Interval<'_>) -> Option<bool> {
    Some(starts_order(a, b)?.is_eq() && (a.is_point || ends_order(a, b)?.is_le()))
}

fn includes(a: &Interval<'_>, b: &Interval<'_>) -> Option<bool> {
    let (start, end) = (starts_order(a, b)?, ends_order(a, b)?);
    // An included endpoint is in the range, whatever the other endpoint is.
    let is_endpoint = b.is_point && (start.is_eq() || end.is_eq());
    Some(is_endpoint || start.is_le() && end.is_ge())
}

fn coincides(a: &Interval<'_>, b: &Interval<'_>) -> Option<bool> {
    Some(starts_order(a, b)?.is_eq() && ends_order(a, b)?.is_eq() && a.is_point == b.is_point)
}
