//! What must hold for every file. That nothing panics and the stack suffices is checked by running at all.

use skep_bpmn::deadlock::DeadlockCheck;
use skep_bpmn::{Process, parse, parse_deployed};

use super::{MODELS, mutation};
use crate::feel::choices::Choices;

/// How often something came out; a test that nothing comes out of tests nothing.
#[derive(Clone, Copy, Debug, Default)]
pub struct Counts {
    pub files: u64,
    /// Their bytes are no text.
    pub without_text: u64,
    pub accepted: u64,
    pub refused: u64,
}

/// One of the models of the repository, mutated.
pub fn mutated_model(choices: &mut Choices<'_>, counts: &mut Counts) {
    let model = choices.pick(MODELS);
    let other = choices.pick(MODELS);
    let thorough = choices.once_in(8);
    let bytes = mutation::mutated(model, other, choices);
    file(&bytes, thorough, counts);
}

/// The bytes of a file: refused with reasons, or read whole.
pub fn file(bytes: &[u8], thorough: bool, counts: &mut Counts) {
    counts.files += 1;
    let Ok(text) = skep_text::xml(bytes) else {
        counts.without_text += 1;
        return;
    };
    let outcome = parse(&text);
    match &outcome {
        Ok(processes) => {
            counts.accepted += 1;
            assert!(!processes.is_empty(), "accepted without a process");
            for process in processes {
                is_whole(process);
                for warning in DeadlockCheck::default().warnings(process) {
                    assert!(
                        process.find(&warning.element_id).is_some(),
                        "at no element: {warning:?}"
                    );
                }
            }
            assert!(parse_deployed(&text).is_ok(), "what can be deployed cannot be run");
        }
        Err(violations) => {
            counts.refused += 1;
            assert!(!violations.violations.is_empty(), "refused without a reason");
            for violation in &violations.violations {
                assert!(!violation.reason.is_empty(), "a reason without words: {violation:?}");
            }
        }
    }
    if thorough {
        let again = format!("{:?}", parse(&text));
        assert!(again == format!("{outcome:?}"), "read twice, a file says two things");
    }
}

/// Elements are found by their ids, and flows lead from one to another.
fn is_whole(process: &Process) {
    for element in &process.elements {
        let found = process.find(&element.id).map(|(_, found)| &found.id);
        assert_eq!(found, Some(&element.id), "an element is not found by its id");
        for index in element.incoming.iter().chain(&element.outgoing) {
            let flow = process.flow(*index).unwrap();
            let ends = [flow.source, flow.target].map(|end| &process.element(end).id);
            assert!(ends.contains(&&element.id), "{} is not at its flow {}", element.id, flow.id);
        }
    }
}
