//! Suspension, migration to an identical copy and a failure that is resolved leave the outcome unchanged: a metamorphic test.
//!
//! A model runs twice with the same stimuli, once with an intervention at every step. Each step must have the same effects
//! in the same order, and end with the same wait states.
//!
//! An intervention that delays one path lets concurrent paths overtake it, which may rightly change the outcome. A run
//! that differs after that is inconclusive and ends; the counts of [`Work`] show that enough runs do not.

mod effects;
mod gates;
mod intervention;
mod mutation;
pub(crate) mod round_trip;
mod run;
mod stimulus;

use skep_random::Model;

use intervention::Intervention;
use run::{Files, Run};

/// Steps of a run.
const STEPS: usize = 20;

/// What was compared.
#[derive(Debug, Default)]
pub(crate) struct Work {
    /// Steps with the same effects in both runs.
    pub(crate) steps: u64,
    /// Runs that differ after a path was overtaken.
    pub(crate) inconclusive: u64,
    /// Steps that were held during a suspension.
    pub(crate) held: u64,
    pub(crate) migrations: u64,
    pub(crate) failed_jobs: u64,
    pub(crate) failed_expressions: u64,
    /// Incidents that were resolved without a repair.
    pub(crate) retries: u64,
}

/// Compares all interventions on one path of a model; panics at a difference.
pub(crate) fn run(model: u64, path: u64, verbose: bool, work: &mut Work) {
    let plain = Files::of(&Model::new(model));
    let (gated, expressions) = gates::insert(&plain);
    let everywhere = vec![
        Intervention::SuspendBetweenSteps,
        Intervention::SuspendDuringSteps,
        Intervention::Migrate,
        Intervention::FailJobs,
        Intervention::Retry,
    ];
    let at_expressions = (0..expressions).map(Intervention::FailExpression).collect();
    let seed = model << 16 | path;
    for (files, interventions) in [(&plain, everywhere), (&gated, at_expressions)] {
        let mut undisturbed = Run::new(files, seed, false);
        let expected: Vec<_> = (0..STEPS).map(|_| undisturbed.step(None, work).0).collect();
        for intervention in interventions {
            if verbose {
                println!("== {intervention:?}\n{}", files.0.join("\n"));
            }
            let mut run = Run::new(files, seed, verbose);
            for (step, expected) in expected.iter().enumerate() {
                let (effects, is_overtaken) = run.step(Some(intervention), work);
                if effects != *expected && is_overtaken {
                    work.inconclusive += 1;
                    break;
                }
                assert!(
                    effects == *expected,
                    "{intervention:?} changes step {step}: {effects:#?} instead of {expected:#?}\nagain: cargo run -p \
                     skep-engine --example random_models -- --unchanged --seed {model} --path {path}"
                );
                work.steps += 1;
            }
        }
    }
}
