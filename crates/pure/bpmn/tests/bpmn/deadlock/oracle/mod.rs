//! Random unstructured models against an independent oracle: an interpreter that tries every input and every order of jobs
//! and events, with concrete variables and without any reduction.

mod generate;
mod interpreter;

use super::warnings;
use generate::{Kind, Model};

const SEEDS: u64 = 400;

/// Whether a token can go directly from one element to another.
fn leads(model: &Model, from: usize, to: usize) -> bool {
    let source = &model.nodes[from];
    match model.nodes[to].kind {
        Kind::Start => model.nodes[to].scope == Some(from),
        Kind::Boundary { host, .. } => {
            host == from || source.kind == Kind::Error && source.scope == Some(host)
        }
        _ => model.flows.iter().any(|it| (it.source, it.target) == (from, to)),
    }
}

#[test]
fn every_warning_is_a_deadlock_of_the_oracle_and_its_deadlocks_have_a_warning() {
    let (mut sound, mut unsound, mut wrong, mut missed) = (0, 0, Vec::new(), Vec::new());
    for seed in 0..seeds() {
        let model = Model::new(seed);
        let Some(outcome) = interpreter::explore(&model) else { continue };
        let warnings = warnings(&model.xml());
        let node = |id: &str| id.strip_prefix('n').and_then(|it| it.parse::<usize>().ok());
        for warning in &warnings {
            let is_real = node(&warning.element_id).is_some_and(|join| {
                let after = warning.reason.split_once("fter ").and_then(|it| it.1.split_once(','));
                let path: Vec<_> =
                    after.expect("it has a path").0.split(" -> ").map(node).collect();
                let is_walk = path
                    .windows(2)
                    .all(|it| it[0].zip(it[1]).is_none_or(|(a, b)| leads(&model, a, b)));
                outcome.stuck.contains_key(&join)
                    && !(warning.reason.contains("never fire") && outcome.fired.contains(&join))
                    && is_walk
                    && (path[0], path[path.len() - 1]) == (Some(0), Some(join))
            });
            if !is_real {
                wrong.push(format!("seed {seed}: {warning}\n{model}"));
            }
        }
        match outcome.stuck.first_key_value() {
            Some((join, run)) if warnings.is_empty() => {
                missed.push(format!("seed {seed}: n{join} after {run}\n{model}"))
            }
            Some(_) => unsound += 1,
            None => sound += 1,
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(missed.is_empty(), "{}", missed.join("\n"));
    assert!(sound > SEEDS / 8 && unsound > SEEDS / 8, "{sound} sound and {unsound} unsound models");
}

#[allow(clippy::disallowed_methods, reason = "a test is configured by its environment only")]
fn seeds() -> u64 {
    std::env::var("SKEP_DEADLOCK_SEEDS").map_or(SEEDS, |it| it.parse().expect("it is a number"))
}
