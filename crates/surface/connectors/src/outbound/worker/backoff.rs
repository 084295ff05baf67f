//! The function `backoff` of an error expression: exponential backoff with jitter.

use std::sync::Arc;

use jiff::SignedDuration;
use skep_env::{OsRandom, Random};
use skep_feel::temporal::DaysTimeDuration;
use skep_feel::{EvaluationError, Function, NativeFunction, Session, Value};

pub(super) const NAME: &str = "backoff";

const PARAMETERS: [&str; 5] = ["attempt", "minDelay", "factor", "maxDelay", "jitterFactor"];

/// The values of the optional parameters, with durations in milliseconds.
const DEFAULTS: [Option<f64>; 5] = [None, Some(50.0), Some(1.6), Some(5_000.0), Some(0.1)];

struct Backoff([Arc<str>; 5]);

pub(super) fn function() -> Value {
    Value::Function(Function::native(Backoff(PARAMETERS.map(Arc::from))))
}

impl NativeFunction for Backoff {
    fn parameters(&self) -> &[Arc<str>] {
        &self.0
    }

    fn required_parameters(&self) -> usize {
        1
    }

    fn call(&self, arguments: &[Value], _: &mut Session<'_>) -> Result<Value, EvaluationError> {
        let random = OsRandom.next_u64() as f64 / u64::MAX as f64;
        let millis = delay_ms(arguments, random * 2.0 - 1.0)
            .map_err(|cause| EvaluationError::FunctionFailed(format!("{NAME} needs {cause}")))?;
        Ok(Value::DaysTimeDuration(DaysTimeDuration(SignedDuration::from_millis(millis))))
    }
}

/// `random` is between -1 and 1. An error is what the arguments lack.
fn delay_ms(arguments: &[Value], random: f64) -> Result<i64, String> {
    let argument = |index: usize| {
        let name = PARAMETERS[index];
        let is_duration = name.ends_with("Delay");
        let value = match arguments.get(index).unwrap_or(&Value::Null) {
            Value::Null => DEFAULTS[index],
            Value::DaysTimeDuration(it) if is_duration => Some(it.0.as_secs_f64() * 1_000.0),
            Value::Number(it) if !is_duration => Some(it.to_f64()),
            _ => None,
        };
        let kind = if is_duration { r#"a duration, such as @"PT1S","# } else { "a number" };
        value
            .filter(|it| *it >= 0.0)
            .ok_or_else(|| format!("{kind} that is not negative as {name}"))
    };
    let (attempt, least, factor, most, jitter) =
        (argument(0)?, argument(1)?, argument(2)?, argument(3)?, argument(4)?);
    if attempt < 1.0 {
        return Err("an attempt of at least 1".to_owned());
    }
    // The power may be infinite, and then its product with 0 is NaN, which `max` ignores.
    let delay = (least * factor.powf(attempt - 1.0)).max(least).min(most.max(least));
    Ok((delay * (1.0 + jitter * random)).round().max(0.0) as i64)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::data::feel::{Feel, Scope};

    fn evaluated(call: &str) -> Result<serde_json::Value, String> {
        let expression = Feel::parse("it", call).unwrap().unwrap();
        expression.evaluate(&Scope::default().with(NAME, function()))
    }

    #[test]
    fn the_delay_grows_between_its_bounds() {
        for (arguments, expected) in [
            (r#"1, @"PT1S", 2, @"PT1M", 0"#, "PT1S"),
            (r#"3, @"PT1S", 2, @"PT1M", 0"#, "PT4S"),
            (r#"9999, @"PT1S", 2, @"PT1M", 0"#, "PT1M"),
            (r#"9999, @"PT0S", 2, @"PT1M", 0"#, "PT0S"),
            (r#"3, @"PT1S", 0.5, @"PT1M", 0"#, "PT1S"),
            (r#"attempt: 2, minDelay: @"PT30S", jitterFactor: 0"#, "PT30S"),
            ("attempt: 2, jitterFactor: 0", "PT0.08S"),
        ] {
            let found = evaluated(&format!("backoff({arguments})"));
            assert_eq!(found, Ok(expected.into()), "{arguments}");
        }
    }

    #[test]
    fn the_default_jitter_is_a_tenth() {
        let delay = |random| delay_ms(&[Value::Number(99.into())], random);
        assert_eq!([-1.0, 0.0, 1.0].map(delay), [Ok(4_500), Ok(5_000), Ok(5_500)]);
    }

    #[test]
    fn a_wrong_argument_is_an_error_and_not_null() {
        for (arguments, part) in [
            ("0", "at least 1"),
            ("missing", "as attempt"),
            (r#"1, "PT1S""#, "as minDelay"),
            (r#"1, @"PT1S", -2"#, "as factor"),
        ] {
            let error = evaluated(&format!("backoff({arguments})")).unwrap_err();
            assert!(error.contains(part), "{error}");
        }
    }
}
