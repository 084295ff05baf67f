//! `skep compat feel`: checks a broker's FEEL results against tables of test cases.

use std::io::IsTerminal;
use std::path::PathBuf;

use clap::Args;
use indicatif::{ProgressBar, ProgressStyle};
use serde_json::{Value, json};

use crate::compat::broker::Broker;
use crate::compat::run::verdicts;
use crate::compat::table::{self, Case};
use crate::compat::verdict::{Verdict, as_json};
use crate::context::Context;
use crate::failure::Failure;
use crate::output::{Format, print_line};
use crate::variables;

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct FeelArgs {
    /// gRPC address of the broker [default: --address]
    #[arg(long, value_name = "HOST:PORT")]
    against: Option<String>,

    /// File of test cases to run instead of the built-in ones; repeatable
    #[arg(long, value_name = "FILE")]
    cases: Vec<PathBuf>,
}

const AFTER_HELP: &str = "\
Each case is deployed as a process with script tasks, or as a decision for unary tests, then run and
deleted. Use a test broker.

A file has one case per line: expression | variables (a FEEL context) | result. The result is the
output of string(), with strings in JSON quotes; PARSE if the expression is rejected; FAIL if its
evaluation fails.

Exit codes: 0 only known differences; 8 other differences, which are listed.

Examples:
  skep compat feel --against 127.0.0.1:26500
  skep --output json compat feel --against zeebe:26500 --cases mine.txt | jq .differences";

impl FeelArgs {
    pub(crate) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let cases = self.read_cases()?;
        let connection =
            self.against.as_ref().map_or_else(|| cx.connection.clone(), |it| cx.connection.to(it));
        let mut broker = Broker::new(connection.connect().await?);
        let bar = progress(cases.len());
        let outcome = verdicts(&mut broker, &cases, &bar).await;
        bar.finish_and_clear();
        broker.clean_up().await;
        report(&connection.address(), &cases, &outcome?, cx.format)
    }

    fn read_cases(&self) -> Result<Vec<Case>, Failure> {
        let mut cases = Vec::new();
        if self.cases.is_empty() {
            for (name, text) in table::TABLES {
                cases.extend(table::read(name, text).map_err(Failure::Local)?);
            }
        }
        for path in &self.cases {
            let text = variables::read_text(path)?;
            let name = path.display().to_string();
            cases.extend(table::read(&name, &text).map_err(Failure::Usage)?);
        }
        Ok(cases)
    }
}

fn progress(cases: usize) -> ProgressBar {
    if !std::io::stderr().is_terminal() {
        return ProgressBar::hidden();
    }
    // Two steps for each case: deployment and evaluation.
    let bar = ProgressBar::new(2 * cases as u64);
    if let Ok(style) = ProgressStyle::with_template("{msg:9} {wide_bar} {percent}%") {
        bar.set_style(style);
    }
    bar
}

fn report(
    address: &str,
    cases: &[Case],
    verdicts: &[Verdict],
    format: Format,
) -> Result<(), Failure> {
    let (mut differences, mut known, mut skipped) = (Vec::new(), Vec::new(), Vec::new());
    for (case, verdict) in cases.iter().zip(verdicts) {
        match verdict {
            Verdict::Agrees => {}
            Verdict::Differs(found) => differences.push(as_json(case, found)),
            Verdict::Known(found) => known.push(as_json(case, found)),
            Verdict::Skipped(reason) => {
                skipped.push(json!({"place": case.place, "reason": reason}))
            }
        }
    }
    let agree = cases.len() - differences.len() - known.len() - skipped.len();
    let counts = format!(
        "{address}: {} cases, {agree} agree, {} known differences, {} skipped, {} differ",
        cases.len(),
        known.len(),
        skipped.len(),
        differences.len()
    );
    match format {
        Format::Json => format.record(&json!({
            "address": address,
            "cases": cases.len(),
            "agree": agree,
            "differences": differences,
            "known": known,
            "notAsked": skipped,
        }))?,
        Format::Table => {
            listed("Skipped", &skipped, |it| {
                format!("{}: {}", text(it, "place"), text(it, "reason"))
            })?;
            listed("Known differences", &known, difference)?;
            listed("Differences", &differences, difference)?;
            print_line(&counts)?;
        }
    }
    if differences.is_empty() { Ok(()) } else { Err(Failure::Different(counts)) }
}

fn listed(title: &str, rows: &[Value], line: impl Fn(&Value) -> String) -> Result<(), Failure> {
    if rows.is_empty() {
        return Ok(());
    }
    print_line(&format!("{title}:"))?;
    rows.iter().try_for_each(|row| print_line(&format!("  {}", line(row))))?;
    print_line("")
}

fn difference(row: &Value) -> String {
    let variables = text(row, "variables");
    let with = if variables.is_empty() { String::new() } else { format!(" with {variables}") };
    format!(
        "{}: {}{with}\n    expected {}\n    found    {}",
        text(row, "place"),
        text(row, "expression").replace('\n', "⏎"),
        text(row, "expected"),
        text(row, "found"),
    )
}

fn text<'a>(row: &'a Value, name: &str) -> &'a str {
    row.get(name).and_then(Value::as_str).unwrap_or_default()
}
