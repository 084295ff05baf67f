//! Decision tables: generation, shrinking, DMN XML, and a one-line text such as
//! `table FIRST ; input 1 ; input "a" ; output x values 1, 2 default 2 ; rule < 3 & - -> 1`.

use std::fmt::{self, Write};

use skep_random::Chance;

use crate::Result;
use crate::case::Case;
use crate::grammar::Grammar;

const POLICIES: [&str; 11] = [
    "UNIQUE",
    "FIRST",
    "PRIORITY",
    "ANY",
    "RULE ORDER",
    "OUTPUT ORDER",
    "COLLECT",
    "COLLECT SUM",
    "COLLECT MIN",
    "COLLECT MAX",
    "COLLECT COUNT",
];

/// The grammar has the sections `TYPE_input`, `TYPE_entry`, `TYPE_output` and `TYPE_values`.
const TYPES: [&str; 4] = ["number", "string", "date", "mixed"];

const OUTPUT_NAMES: [&str; 3] = ["x", "y", "z"];
const INPUTS_MAX: usize = 3;
const RULES_MAX: usize = 6;

/// An empty cell in the one-line text.
const EMPTY: &str = "_";

#[derive(Clone, Debug, PartialEq)]
struct Output {
    name: String,
    values: Option<String>,
    default: Option<String>,
}

#[derive(Clone, Debug, PartialEq)]
struct Rule {
    tests: Vec<String>,
    outputs: Vec<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Table {
    policy: String,
    inputs: Vec<String>,
    outputs: Vec<Output>,
    rules: Vec<Rule>,
}

impl Table {
    /// The hit policies take turns.
    pub(crate) fn generate(index: usize, grammar: &Grammar, chance: &mut Chance) -> Table {
        let policy = POLICIES[index % POLICIES.len()];
        // Most aggregations get what they are defined for: one numeric output.
        let is_numeric = policy.starts_with("COLLECT ") && chance.percent(70);
        let mut types = |most: usize| -> Vec<&str> {
            (0..=chance.below(most)).map(|_| chance.pick(&TYPES)).collect()
        };
        let input_types = types(INPUTS_MAX);
        let output_types = if is_numeric { vec!["number"] } else { types(OUTPUT_NAMES.len()) };
        let cells = |types: &[&str], role: &str, chance: &mut Chance| -> Vec<String> {
            types.iter().map(|it| grammar.simple(&format!("{it}_{role}"), chance)).collect()
        };
        let inputs = cells(&input_types, "input", chance);
        let is_ordered = matches!(policy, "PRIORITY" | "OUTPUT ORDER");
        let values = cells(&output_types, "values", chance);
        let defaults = cells(&output_types, "output", chance);
        let clauses = OUTPUT_NAMES.iter().zip(values).zip(defaults);
        let outputs = clauses
            .map(|((name, values), default)| Output {
                name: name.to_string(),
                values: chance.percent(if is_ordered { 85 } else { 15 }).then_some(values),
                default: chance.percent(25).then_some(default),
            })
            .collect();
        let rules = (0..chance.below(RULES_MAX + 1))
            .map(|_| Rule {
                tests: cells(&input_types, "entry", chance),
                outputs: cells(&output_types, "output", chance),
            })
            .collect();
        Table { policy: policy.into(), inputs, outputs, rules }
    }

    pub(crate) fn parse(text: &str) -> Result<Table> {
        let mut table =
            Table { policy: String::new(), inputs: vec![], outputs: vec![], rules: vec![] };
        let cells = |text: &str| text.split(" & ").map(String::from).collect();
        for part in text.split(" ; ") {
            match part.split_once(' ') {
                Some(("table", policy)) if POLICIES.contains(&policy) => {
                    table.policy = policy.into()
                }
                Some(("input", input)) => table.inputs.push(input.into()),
                Some(("output", output)) => {
                    let (output, default) = split_option(output, " default ");
                    let (name, values) = split_option(output, " values ");
                    table.outputs.push(Output { name: name.into(), values, default });
                }
                Some(("rule", rule)) => {
                    let (tests, outputs) = rule.split_once(" -> ").ok_or("a rule needs ` -> `")?;
                    table.rules.push(Rule { tests: cells(tests), outputs: cells(outputs) });
                }
                _ => return Err(format!("`{part}` is not a part of a decision table").into()),
            }
        }
        Ok(table)
    }

    /// Each input entry with its input, as a case of its own.
    pub(crate) fn input_entries(&self) -> Vec<Case> {
        let cells = self.rules.iter().flat_map(|rule| self.inputs.iter().zip(&rule.tests));
        let cells = cells.filter(|(_, tests)| *tests != EMPTY);
        cells
            .map(|(input, tests)| Case::Tests { input: input.clone(), tests: tests.clone() })
            .collect()
    }

    /// The tables that lack one rule, column, default, list of values or input entry of this one.
    pub(crate) fn shrunk(&self) -> Vec<Table> {
        let mut tables = Vec::new();
        let mut edit = |change: &dyn Fn(&mut Table)| {
            let mut table = self.clone();
            change(&mut table);
            tables.extend((table != *self).then_some(table));
        };
        for at in 0..self.rules.len() {
            edit(&|table| drop(table.rules.remove(at)));
            edit(&|table| table.rules[at].tests.fill("-".into()));
        }
        for at in (0..self.inputs.len()).filter(|_| self.inputs.len() > 1) {
            edit(&|table| {
                table.inputs.remove(at);
                table.rules.iter_mut().for_each(|rule| drop(rule.tests.remove(at)));
            });
        }
        for at in 0..self.outputs.len() {
            edit(&|table| table.outputs[at].default = None);
            edit(&|table| table.outputs[at].values = None);
            edit(&|table| {
                if table.outputs.len() > 1 {
                    table.outputs.remove(at);
                    table.rules.iter_mut().for_each(|rule| drop(rule.outputs.remove(at)));
                }
            });
        }
        tables
    }

    pub(crate) fn to_xml(&self) -> String {
        let mut xml = String::from(concat!(
            r#"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="model" "#,
            r#"name="model" namespace="urn:oracle"><decision id="decision" name="decision">"#,
        ));
        let _ = match self.policy.strip_prefix("COLLECT ") {
            Some(by) => write!(xml, r#"<decisionTable hitPolicy="COLLECT" aggregation="{by}">"#),
            None => write!(xml, r#"<decisionTable hitPolicy="{}">"#, self.policy),
        };
        for (input, number) in self.inputs.iter().zip(1..) {
            let expression = element("inputExpression", input);
            let _ = write!(xml, r#"<input id="input{number}">{expression}</input>"#);
        }
        for Output { name, values, default } in &self.outputs {
            let _ = write!(xml, r#"<output id="{name}" name="{name}">"#);
            xml.extend(values.iter().map(|text| element("outputValues", text)));
            xml.extend(default.iter().map(|text| element("defaultOutputEntry", text)));
            xml.push_str("</output>");
        }
        for (rule, number) in self.rules.iter().zip(1..) {
            let _ = write!(xml, r#"<rule id="rule{number}">"#);
            xml.extend(rule.tests.iter().map(|text| element("inputEntry", text)));
            xml.extend(rule.outputs.iter().map(|text| element("outputEntry", text)));
            xml.push_str("</rule>");
        }
        xml + "</decisionTable></decision></definitions>"
    }
}

fn split_option<'t>(text: &'t str, keyword: &str) -> (&'t str, Option<String>) {
    text.split_once(keyword).map_or((text, None), |(rest, option)| (rest, Some(option.into())))
}

fn element(name: &str, text: &str) -> String {
    let text = if text == EMPTY { "" } else { text };
    format!("<{name}><text>{}</text></{name}>", text.replace('&', "&amp;").replace('<', "&lt;"))
}

impl fmt::Display for Table {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "table {}", self.policy)?;
        self.inputs.iter().try_for_each(|input| write!(formatter, " ; input {input}"))?;
        for Output { name, values, default } in &self.outputs {
            write!(formatter, " ; output {name}")?;
            values.iter().try_for_each(|values| write!(formatter, " values {values}"))?;
            default.iter().try_for_each(|default| write!(formatter, " default {default}"))?;
        }
        for Rule { tests, outputs } in &self.rules {
            write!(formatter, " ; rule {} -> {}", tests.join(" & "), outputs.join(" & "))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_printed_table_can_be_replayed() {
        let grammar = Grammar::load(&Default::default()).unwrap();
        let mut chance = Chance::new(1);
        for index in 0..200 {
            let case = Case::Table(Table::generate(index, &grammar, &mut chance));
            assert_eq!(Case::parse(&case.to_string()).unwrap(), case);
        }
    }
}
