//! Evaluates a case with `skep-feel` and `skep-dmn`, in the Camunda dialect.

use std::collections::BTreeMap;

use skep_feel::{Environment, Expression, Value};

use crate::case::{Case, FAILED, REJECTED};
use crate::table::Table;
use crate::{NOW_MS, Result, literal};

pub(crate) struct Skep {
    pub(crate) variables: BTreeMap<String, Value>,
    pub(crate) environment: Environment,
}

impl Skep {
    /// The variables are read from MessagePack, as in the engine.
    pub(crate) fn new(variables: &str) -> Result<Skep> {
        let json = Value::from_json(variables).ok_or("the variables are not JSON")?;
        let mut variables = BTreeMap::new();
        for (name, value) in json.as_context().ok_or("the variables are no object")?.entries() {
            variables.insert(name.to_string(), Value::from_msgpack(&value.to_msgpack())?);
        }
        Ok(Skep { variables, environment: Environment::at(NOW_MS) })
    }

    pub(crate) fn evaluate(&self, case: &Case) -> Result<String> {
        let outcome = match case {
            Case::Expression(text) => self.expression(text),
            Case::Tests { input, tests } => self.tests(input, tests),
            Case::Table(table) => return self.table(table),
        };
        Ok(outcome.map_or_else(String::from, |value| literal::of(&value)))
    }

    fn expression(&self, text: &str) -> std::result::Result<Value, &'static str> {
        let expression = Expression::parse(text).map_err(|_| REJECTED)?;
        Ok(expression.evaluate(&self.variables, &self.environment).map_err(|_| FAILED)?.value)
    }

    fn tests(&self, input: &str, tests: &str) -> std::result::Result<Value, &'static str> {
        let tests = Expression::parse_unary_tests(tests).map_err(|_| REJECTED)?;
        let mut variables = self.variables.clone();
        variables.insert("?".into(), self.expression(input).map_err(|_| FAILED)?);
        Ok(tests.evaluate(&variables, &self.environment).map_err(|_| FAILED)?.value)
    }

    fn table(&self, table: &Table) -> Result<String> {
        let Ok(model) = skep_dmn::parse(&table.to_xml(), &skep_dmn::Options::default()) else {
            return Ok(REJECTED.into());
        };
        let evaluation = model.evaluate("decision", &self.variables, &self.environment);
        let evaluation = evaluation.ok_or("the generated model has no decision")?;
        let Ok(output) = &evaluation.output else { return Ok(FAILED.into()) };
        let decision = evaluation.evaluated_decisions.last().ok_or("the decision has no trace")?;
        let rules: Vec<u32> = decision.matched_rules.iter().map(|rule| rule.rule_index).collect();
        Ok(format!("{} by rules {rules:?}", literal::of(output)))
    }
}
