//! `--rival` and `--against COMMIT`: this build and others under the same load, in alternation.
//!
//! A round runs each server once, back to back, on an empty data directory. Ratios are taken within a round, so that a
//! machine that changes its speed between rounds does not distort them.

mod chart;
mod contender;
mod nano;
mod results;
mod scenario;

use std::path::Path;

use super::Build;
use super::load::Load;
use crate::package::files;
use contender::Contender;
use results::{Results, Row, Samples};
use scenario::{SCENARIOS, Scenario};

/// The options of a comparison.
#[derive(clap::Args)]
#[group(id = "compare-options")]
pub(super) struct Options {
    /// Compare with Nano BPM 0.0.2 (npm package 1.0.1), which is downloaded and listens on all interfaces; Linux on x86-64 only
    #[arg(long, conflicts_with_all = ["decisions", "view", "access", "sizing"])]
    pub(super) rival: bool,
    /// Rounds of a comparison
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..=100))]
    rounds: u32,
}

/// Measures, and returns a table in Markdown for each other server, and one of the workloads that none of them runs.
/// The first build is this one.
pub(super) fn run(
    builds: &[Build<'_>],
    target: &Path,
    load: &Load,
    options: &super::Options,
) -> Result<String, String> {
    let scenarios: Vec<&Scenario> = SCENARIOS.iter().filter(|it| options.wants(it.name)).collect();
    if scenarios.is_empty() {
        let names = SCENARIOS.map(|it| it.name).join("; ");
        return Err(format!("--only matches no workload. They are: {names}"));
    }
    let others = builds.iter().map(|(name, binary)| Contender::skep(name, binary));
    let mut others = others.collect::<Result<Vec<_>, _>>()?;
    let own = others.remove(0);
    if options.compare.rival {
        others.insert(0, Contender::Nano(nano::install(&target.join("rival"))?));
    }
    let mut results: Vec<Results> = others.iter().map(Results::new).collect();
    let mut uncompared = Vec::new();
    for scenario in scenarios {
        let mut compared: Vec<_> =
            others.iter().zip(&mut results).filter(|(other, _)| scenario.suits(other)).collect();
        let contenders: Vec<_> = [&own].into_iter().chain(compared.iter().map(|it| it.0)).collect();
        let mut samples = alternate(scenario, &contenders, load, options).into_iter();
        let own = samples.next().unwrap_or(Ok(Vec::new()));
        if compared.is_empty() {
            uncompared.push((scenario.name, own.clone()));
        }
        for ((_, results), other) in compared.iter_mut().zip(samples) {
            results.rows.push(Row { workload: scenario.name, own: own.clone(), other });
        }
    }
    if let (Some(plot), Some(first)) = (&options.plot, results.first()) {
        files::write(plot, chart::svg(first))?;
    }
    let mut tables: Vec<String> = results.iter().map(Results::table).collect();
    if !uncompared.is_empty() {
        tables.push(results::uncompared_table(&uncompared));
    }
    Ok(tables.join("\n"))
}

/// The samples of each contender, one per round. A contender that fails sits out the remaining rounds.
fn alternate(
    scenario: &Scenario,
    contenders: &[&Contender],
    load: &Load,
    options: &super::Options,
) -> Vec<Samples> {
    let mut all = vec![Ok(Vec::new()); contenders.len()];
    for round in 0..options.compare.rounds as usize {
        // Each round starts with another one.
        for index in (0..contenders.len()).map(|it| (it + round) % contenders.len()) {
            let Ok(samples) = &mut all[index] else { continue };
            let (name, contender) = (scenario.name, contenders[index]);
            match scenario.run(contender, load, options) {
                Ok(sample) => {
                    eprintln!("{name}, round {}, {}: {sample}", round + 1, contender.name());
                    samples.push(sample);
                }
                Err(error) => {
                    eprintln!("{name}, {}: {error}", contender.name());
                    all[index] = Err(error);
                }
            }
        }
    }
    all
}
