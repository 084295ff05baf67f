//! Evaluates the filters and sort orders of the catalog on JSON rows: those of the oracle, and those of a response.

use std::cmp::Ordering;

use serde_json::Value;

/// Whether a row matches. A field that the row lacks is an error.
pub(super) fn matches(filter: &Value, row: &Value) -> Result<bool, String> {
    for (field, condition) in filter.as_object().ok_or_else(|| format!("{filter} is no filter"))? {
        let value = row.get(field).ok_or_else(|| format!("no field {field} in {row}"))?;
        if !satisfies(value, condition)? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Whether a value satisfies a condition. A list equals each of its items.
pub(super) fn satisfies(value: &Value, condition: &Value) -> Result<bool, String> {
    let Some(operators) = condition.as_object() else {
        return Ok(value == condition || value.as_array().is_some_and(|it| it.contains(condition)));
    };
    for (operator, operand) in operators {
        let holds = match (operator.as_str(), operand) {
            ("$in", Value::Array(all)) => all.contains(value),
            ("$exists", Value::Bool(exists)) => value.is_null() != *exists,
            ("$gte", _) => !value.is_null() && compare(value, operand).is_ge(),
            ("$lt", _) => !value.is_null() && compare(value, operand).is_lt(),
            _ => return Err(format!("cannot evaluate {operator} with {operand}")),
        };
        if !holds {
            return Ok(false);
        }
    }
    Ok(true)
}

/// The ascending order of the API: null first, numbers and keys by value, other text by bytes.
pub(super) fn compare(one: &Value, other: &Value) -> Ordering {
    let rank = |it: &Value| (!it.is_null(), it.as_u64().or_else(|| it.as_str()?.parse().ok()));
    rank(one).cmp(&rank(other)).then_with(|| one.as_str().cmp(&other.as_str()))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn all_conditions_must_hold() {
        let row = json!({"state": "ACTIVE", "endDate": null, "elementId": ["a", "b"], "key": "10"});
        let matches = |filter| matches(&filter, &row);
        assert_eq!(matches(json!({"state": {"$in": ["ACTIVE"]}, "elementId": "b"})), Ok(true));
        assert_eq!(matches(json!({"state": "ACTIVE", "endDate": {"$lt": "2050"}})), Ok(false));
        assert_eq!(matches(json!({"key": {"$gte": "9"}, "endDate": {"$exists": false}})), Ok(true));
        assert!(matches(json!({"state": {"$like": "A*"}})).is_err());
        assert!(matches(json!({"other": 1})).is_err());
    }
}
