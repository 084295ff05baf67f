//! `sort`, by a function that may fail and need not be an order.

use smallvec::SmallVec;

use super::{Call, Outcome, null};
use crate::Value;
use crate::evaluate::Failure;

/// Below this length the JVM sorts by binary insertion. With a function that is no order, such as
/// `x.a < y.a or x.b < y.b`, the algorithm decides the result.
const MERGED_LENGTH_MIN: usize = 32;

/// Whether the first value goes before the second.
type Precedes<'a> = &'a mut dyn FnMut(&Value, &Value) -> Result<bool, Failure>;

pub(super) fn sort(call: &mut Call<'_, '_>) -> Outcome {
    let (list, function) = (call.list(0)?, call.function(1)?);
    if function.parameters().len() != 2 {
        return null("expected a function with two parameters");
    }
    let (values, is_dmn): (Vec<Value>, _) = (list.iter().collect(), call.dialect().is_dmn());
    let precedes = &mut |first: &Value, second: &Value| {
        let result = call
            .evaluator
            .call_function(function, SmallVec::from([first.clone(), second.clone()]))?;
        match result.as_bool() {
            None if !is_dmn => null("expected a function that returns a boolean"),
            result => Ok(result == Some(true)),
        }
    };
    let sorted = match values.len() < MERGED_LENGTH_MIN && !is_dmn {
        true => insertion_sort(values, precedes)?,
        false => merge_sort(values, precedes)?,
    };
    call.list_value(sorted)
}

/// Takes the leading run, reversed if it descends, and inserts the other values by binary search.
fn insertion_sort(values: Vec<Value>, precedes: Precedes<'_>) -> Result<Vec<Value>, Failure> {
    let (mut sorted, mut descends) = (Vec::with_capacity(values.len()), None);
    let mut values = values.into_iter().peekable();
    while let Some(next) = values.peek() {
        if let Some(last) = sorted.last() {
            let is_before = precedes(next, last)?;
            if *descends.get_or_insert(is_before) != is_before {
                break;
            }
        }
        sorted.extend(values.next());
    }
    if descends == Some(true) {
        sorted.reverse();
    }
    for value in values {
        let (mut low, mut high) = (0_usize, sorted.len());
        while let Some(middle) = sorted.get(low.midpoint(high)).filter(|_| low < high) {
            match precedes(&value, middle)? {
                true => high = low.midpoint(high),
                false => low = low.midpoint(high) + 1,
            }
        }
        sorted.insert(low, value);
    }
    Ok(sorted)
}

/// A stable sort, from runs of one element to one run.
fn merge_sort(mut values: Vec<Value>, precedes: Precedes<'_>) -> Result<Vec<Value>, Failure> {
    let mut run = 1;
    while run < values.len() {
        let mut merged = Vec::with_capacity(values.len());
        for pair in values.chunks(run * 2) {
            let (mut left, mut right) = pair.split_at(run.min(pair.len()));
            while let (Some((first_left, rest_left)), Some((first_right, rest_right))) =
                (left.split_first(), right.split_first())
            {
                if precedes(first_right, first_left)? {
                    merged.push(first_right.clone());
                    right = rest_right;
                } else {
                    merged.push(first_left.clone());
                    left = rest_left;
                }
            }
            merged.extend_from_slice(left);
            merged.extend_from_slice(right);
        }
        values = merged;
        run *= 2;
    }
    Ok(values)
}
