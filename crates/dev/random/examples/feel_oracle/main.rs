//! Differential test of the Camunda dialect against feel-scala and dmn-scala.
//!
//! `cargo xtask feel-oracle` builds the Java driver and starts this program, with the driver in
//! `CLASSPATH`, as one of:
//!
//! ```text
//! feel_oracle generate SEED CASES TABLES
//! feel_oracle replay CASE
//! feel_oracle workloads
//! ```
//!
//! The grammar, the workloads, the known differences and the driver are in `tests/compat/feel-scala`.

mod case;
mod grammar;
mod known;
mod literal;
mod oracle;
mod reference;
mod report;
mod skep;
mod table;
mod workload;

use std::path::Path;
use std::process::ExitCode;

use case::Case;
use grammar::Grammar;
use known::KnownDifferences;
use oracle::Oracle;
use reference::{Jit, Reference};
use report::Report;
use skep_random::Chance;
use table::Table;

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

/// The clock of both engines: 2026-01-02T03:04:05.678Z.
const NOW_MS: i64 = 1_767_323_045_678;

/// The variables of every case. The grammar uses their names.
const VARIABLES: &str = r#"{
    "five": 5, "half": 0.5, "long": 9007199254740993, "word": "foobar", "yes": true, "nothing": null,
    "numbers": [3, 1, 2, 3], "words": ["b", "a", "b"], "order": {"a": 1, "b": {"a": "x"}, "c": null},
    "people": [{"a": 1, "b": "x"}, {"a": 2, "b": null}, {"b": "y"}]
}"#;

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match run(&arguments) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("feel_oracle: {error}");
            ExitCode::FAILURE
        }
    }
}

/// Returns whether every difference is a known one.
fn run(arguments: &[&str]) -> Result<bool> {
    match arguments {
        ["generate", seed, cases, tables] => {
            generate(seed.parse()?, cases.parse()?, tables.parse()?)
        }
        ["replay", case] => replay(case),
        ["workloads"] => workload::measure(),
        _ => Err("run this program with `cargo xtask feel-oracle`".into()),
    }
}

fn generate(seed: u64, cases: usize, tables: usize) -> Result<bool> {
    let known = KnownDifferences::load()?;
    let mut reference = Reference::start(Jit::Quick)?;
    let functions = reference.functions()?;
    let grammar = Grammar::load(&functions)?;
    let mut oracle = Oracle::new(reference)?;
    let mut report = Report::new(&known);
    report.check_functions(&functions, &grammar);
    for rule in known.rules() {
        report.check_example(rule, &oracle.compare(&rule.example)?);
    }
    let mut chance = Chance::new(seed);
    for term in grammar.constants() {
        report.record(oracle.check_term(&term)?);
    }
    for index in 0..cases {
        report.record(oracle.check_term(&grammar.root(index, &mut chance))?);
    }
    // A generator of their own, so that the number of cases does not change the tables of a seed.
    let mut chance = Chance::new(!seed);
    for index in 0..tables {
        report.record(oracle.check_table(Table::generate(index, &grammar, &mut chance))?);
    }
    // Last, because they replace the variables.
    for workload in workload::load()? {
        if let Some(comparison) = workload.compare(&mut oracle)? {
            report.record(comparison);
        }
    }
    Ok(report.finish(seed))
}

fn replay(case: &str) -> Result<bool> {
    let known = KnownDifferences::load()?;
    let mut oracle = Oracle::new(Reference::start(Jit::Quick)?)?;
    let comparison = oracle.replay(&Case::parse(case)?)?;
    println!("{comparison}");
    if comparison.agrees() {
        println!("no difference");
        return Ok(true);
    }
    let rule = known.explaining(&comparison);
    match rule {
        Some(rule) => println!("known difference, as in: {}", rule.example),
        None => println!("unknown difference"),
    }
    Ok(rule.is_some())
}

/// Reads a file of the repository.
fn read(path: &str) -> Result<String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..").join(path);
    std::fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()).into())
}
