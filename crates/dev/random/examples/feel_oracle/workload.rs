//! Workloads of realistic size: they check that the budget admits what feel-scala does in two seconds.

use std::time::Duration;

use serde_json::{Value, json};
use skep_feel::{Expression, Session};

use crate::case::{Case, Comparison, FAILED};
use crate::oracle::Oracle;
use crate::reference::{Jit, Reference};
use crate::skep::Skep;
use crate::{Result, literal};

/// Every run of the oracle compares the workloads at their size divided by this, which an unoptimised build can do.
const COMPARED_DIVISOR: usize = 4;

/// A line of `workloads.txt`.
pub(crate) struct Workload {
    name: String,
    size: usize,
    /// It must exceed the budget, and feel-scala does not get it.
    is_runaway: bool,
    text: String,
}

pub(crate) fn load() -> Result<Vec<Workload>> {
    let file = crate::read("tests/compat/feel-scala/workloads.txt")?;
    let lines = file.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let parse = |line: &str| {
        let [name, size, text] = line.splitn(3, " | ").collect::<Vec<_>>()[..] else {
            return Err(format!("a workload needs a name, a size and a case: {line}").into());
        };
        let is_runaway = name.starts_with("runaway ");
        Ok(Workload { name: name.into(), size: size.parse()?, is_runaway, text: text.into() })
    };
    lines.map(parse).collect()
}

impl Workload {
    /// A decision table gets its last rule `size` times, with `#` replaced by the rule's number.
    fn case(&self, size: usize) -> Result<Case> {
        let Some((head, rule)) = self.text.rsplit_once(" ; rule ") else {
            return Case::parse(&self.text);
        };
        let rules =
            (0..size).map(|number| format!(" ; rule {}", rule.replace('#', &number.to_string())));
        Case::parse(&format!("{head}{}", rules.collect::<String>()))
    }

    /// The variables that the case names.
    fn variables(&self, size: usize) -> Value {
        let list = |element: fn(usize) -> Value| (0..size).map(element).collect();
        let value = |name: &str| {
            Some(match name {
                "n" => json!(size),
                "lines" => list(|i| json!({"sku": format!("S{i}"), "quantity": 2})),
                "prices" => list(|i| json!({"sku": format!("S{i}"), "price": i * 7919 % 100_003})),
                "words" => list(|i| json!(format!("word {i}"))),
                "page" => Value::String(
                    (0..size).map(|i| format!("<tr><td>{i}</td><td>x</td></tr>\n")).collect(),
                ),
                "bits" => Value::String((0..size).map(|i| format!("{:b}", i * 7919)).collect()),
                _ => return None,
            })
        };
        let names = self.text.split(|it: char| !it.is_alphabetic());
        Value::Object(names.filter_map(|name| Some((name.to_owned(), value(name)?))).collect())
    }

    pub(crate) fn compare(&self, oracle: &mut Oracle) -> Result<Option<Comparison>> {
        if self.is_runaway {
            return Ok(None);
        }
        let size = self.size / COMPARED_DIVISOR;
        oracle.set_variables(&self.variables(size))?;
        let comparison = oracle.compare(&self.case(size)?)?;
        // No known difference may explain it.
        let case = format!("the workload `{}` of size {size}", self.name);
        Ok(Some(Comparison { normalized: case.clone(), case, ..comparison }))
    }
}

/// Prints the CPU time of each workload in both engines. Returns whether they agree, and every runaway is stopped.
pub(crate) fn measure() -> Result<bool> {
    let (mut reference, mut has_passed) = (Reference::start(Jit::Full)?, true);
    println!("| workload | size | feel-scala | Skep | steps |\n|---|---|---|---|---|");
    for workload in load()? {
        let Workload { name, size, .. } = &workload;
        let (mut expected, mut reference_time) = (FAILED.to_owned(), String::new());
        // The smaller run warms the JVM up.
        for size in [size / COMPARED_DIVISOR, *size].into_iter().filter(|_| !workload.is_runaway) {
            reference.set_variables(&workload.variables(size))?;
            expected = reference.evaluate(&workload.case(size)?)?;
            reference_time = format!("{} ms", reference.cpu_time()?.as_millis());
        }
        let skep = Skep::new(&workload.variables(*size).to_string())?;
        let (found, steps, time) = timed(&skep, &workload.case(*size)?)?;
        println!("| {name} | {size} | {reference_time} | {} ms | {steps} |", time.as_millis());
        if found != expected {
            println!("FAIL {name}: expected {expected}, but Skep gives {found}");
            has_passed = false;
        }
    }
    Ok(has_passed)
}

/// Skep's outcome, with the steps and the CPU time of the evaluation alone.
fn timed(skep: &Skep, case: &Case) -> Result<(String, u64, Duration)> {
    if let Case::Table(table) = case {
        let model = skep_dmn::parse(&table.to_xml(), &skep_dmn::Options::default())
            .map_err(|it| it.to_string())?;
        let start = cpu_time()?;
        let evaluation = model.evaluate("decision", &skep.variables, &skep.environment);
        let time = cpu_time()? - start;
        return Ok((skep.evaluate(case)?, evaluation.map_or(0, |it| it.steps_spent), time));
    }
    let (expression, mut session) =
        (Expression::parse(&case.to_string())?, Session::new(&skep.environment));
    let start = cpu_time()?;
    let value = expression.evaluate_in(&skep.variables, &mut session);
    let time = cpu_time()? - start;
    Ok((value.map_or_else(|_| FAILED.into(), |it| literal::of(&it)), session.steps_spent(), time))
}

/// The CPU time of this thread, as of the last scheduler tick. Other processes distort it less than the wall clock.
fn cpu_time() -> Result<Duration> {
    let statistics = std::fs::read_to_string("/proc/thread-self/schedstat")
        .map_err(|error| format!("measuring needs Linux's scheduler statistics: {error}"))?;
    Ok(Duration::from_nanos(statistics.split(' ').next().unwrap_or_default().parse()?))
}
