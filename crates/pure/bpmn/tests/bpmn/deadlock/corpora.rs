//! Models that were not written for these tests.

use skep_bpmn::model::{ElementKind, ExclusiveGateway};
use skep_bpmn::parse;

use super::*;
use crate::public::valid_models;

/// None of the public models can deadlock. Each does if one of its forks becomes a choice.
#[test]
fn public_models_have_no_deadlock_until_a_fork_is_replaced() {
    let Some(models) = valid_models() else { return };
    let mut found = Vec::new();
    for (file, text) in models {
        for process in parse(&text).expect(&file) {
            assert_eq!(DeadlockCheck::default().warnings(&process), [], "{file}");
            for (at, fork) in process.elements.iter().enumerate() {
                if matches!(fork.kind, ElementKind::ParallelGateway) && fork.outgoing.len() > 1 {
                    let mut changed = process.clone();
                    changed.elements[at].kind =
                        ElementKind::ExclusiveGateway(ExclusiveGateway { default_flow: None });
                    for warning in DeadlockCheck::default().warnings(&changed) {
                        assert!(warning.reason.contains("can never fire"), "{file}: {warning}");
                        found.push(format!("{file} {} {}", fork.id, warning.element_id));
                    }
                }
            }
        }
    }
    let expected = [
        "0016.bpmn Gateway_0r4dt9x Gateway_1reomxy",
        "0018.bpmn Gateway_142evsd Gateway_0i470ug",
        "0050.bpmn Gateway_0s9o9cb Gateway_041copw",
    ];
    assert_eq!(found, expected);
}

/// These have every kind of element, and the engine's property tests run them to their end.
#[test]
fn generated_models_that_always_end_have_no_warning() {
    let mut searched = 0;
    for seed in 0..150 {
        for file in skep_random::Model::new(seed).processes.iter().flat_map(|(_, files)| files) {
            let mut check = DeadlockCheck::default();
            for process in parse(file).expect("it is valid") {
                assert_eq!(check.warnings(&process), [], "seed {seed}:\n{file}");
            }
            searched += usize::from(check.steps() > 0);
        }
    }
    assert!(searched > 50, "only {searched} files have joins");
}

#[test]
fn the_order_process_of_the_manual_has_no_warning() {
    assert_eq!(warnings(include_str!("../../../../../../models/order/order-process.bpmn")), []);
}
