//! Hundreds of mutated models from fixed seeds: each is refused with reasons or read whole. The fuzz target `bpmn_xml` in
//! `fuzz/` does the same with more time, its example `mutated_models` with other models.
#![allow(clippy::unwrap_used, reason = "a test")]

use skep_random::feel::choices::{Choices, Random};
use skep_random::mutated::MODELS;
use skep_random::mutated::checks::{self, Counts};

#[test]
fn mutated_models_are_refused_or_read_whole() {
    let mut counts = Counts::default();
    for model in MODELS {
        checks::file(model.as_bytes(), true, &mut counts);
    }
    assert_eq!(counts.accepted, counts.files, "the models themselves are accepted");
    let mut random = Random(1);
    for _ in 0..500 {
        let bytes = random.bytes(120);
        checks::mutated_model(&mut Choices::new(&bytes), &mut counts);
    }
    assert!(counts.accepted > counts.files / 10, "{counts:?}");
    assert!(counts.refused > counts.files / 4 && counts.without_text > 0, "{counts:?}");
}
