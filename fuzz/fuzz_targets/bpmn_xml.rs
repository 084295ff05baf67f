//! Files hold every check of `crates/dev/random/src/mutated/checks.rs`.
//!
//! An input that begins with `<` is a file. The bytes of any other mutate a model of the repository.
#![no_main]

use libfuzzer_sys::fuzz_target;
use skep_fuzz::feel::choices::Choices;
use skep_fuzz::mutated::checks::{self, Counts};

fuzz_target!(|data: &[u8]| {
    let mut counts = Counts::default();
    if data.first() == Some(&b'<') {
        checks::file(data, data.len().is_multiple_of(8), &mut counts);
    } else {
        checks::mutated_model(&mut Choices::new(data), &mut counts);
    }
});
