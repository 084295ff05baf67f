//! `--map-variable`: a FEEL expression that replaces the value of a variable.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::str::FromStr;

use skep_feel::{Environment, Expression, Value};

/// Names the value in an expression, also if the variable's own name is no FEEL name.
const VALUE: &str = "value";

/// `NAME=EXPRESSION`. The expression sees only the source's value, under its name and as `value`.
#[derive(Clone, Debug)]
pub struct VariableMapping {
    pub(super) name: String,
    expression: Expression,
}

impl FromStr for VariableMapping {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (name, source) = text
            .split_once('=')
            .filter(|it| !it.0.trim().is_empty())
            .ok_or("write NAME=EXPRESSION")?;
        let source = source.trim_start().strip_prefix('=').unwrap_or(source);
        let expression = Expression::parse(source).map_err(|it| it.to_string())?;
        let impure = ["now", "today", "random number", "uuid"];
        if let Some(function) = impure.iter().find(|it| !expression.calls_of(it).is_empty()) {
            return Err(format!("{function}() would differ at --verify; write a constant"));
        }
        Ok(Self { name: name.trim().to_owned(), expression })
    }
}

/// The mappings of a run, each with whether it was applied.
#[derive(Default)]
pub(super) struct Mappings(BTreeMap<String, (Expression, Cell<bool>)>);

impl Mappings {
    pub(super) fn new(given: &[VariableMapping]) -> Result<Self, String> {
        let mut all = BTreeMap::new();
        for it in given {
            if all.insert(it.name.clone(), (it.expression.clone(), Cell::new(false))).is_some() {
                return Err(format!("--map-variable names '{}' twice", it.name));
            }
        }
        Ok(Self(all))
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    /// The JSON of a variable after its mapping, if it has one. A null that hides a failure is an error.
    pub(super) fn apply(&self, name: &str, json: String) -> Result<String, String> {
        let Some((expression, is_used)) = self.0.get(name) else { return Ok(json) };
        is_used.set(true);
        let value = Value::from_json(&json).ok_or("its value is nested too deeply")?;
        let variables =
            BTreeMap::from([(name.to_owned(), value.clone()), (VALUE.to_owned(), value)]);
        // It is deterministic, so that a verification gets the same result.
        let result =
            expression.evaluate(&variables, &Environment::at(0)).map_err(|it| it.to_string())?;
        match result.warnings.first() {
            Some(warning) => Err(warning.message.clone()),
            None => Ok(result.value.to_json()),
        }
    }

    pub(super) fn unused(&self) -> impl Iterator<Item = &str> {
        self.0.iter().filter(|(_, (_, is_used))| !is_used.get()).map(|(name, _)| name.as_str())
    }
}
