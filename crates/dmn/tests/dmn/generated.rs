//! Thousands of random files from fixed seeds: whatever is wrong with one, it is refused with places;
//! else its decisions are evaluated over random variables, and the traces are whole. The fuzz target
//! `dmn_xml` in `fuzz/` does the same with more time.

use skep_random::dmn::checks::{self, Counts};
use skep_random::feel::checks::DIALECTS;
use skep_random::feel::choices::{Choices, Random};

#[test]
fn generated_files_hold_every_check() {
    let mut counts = Counts::default();
    let mut random = Random(1);
    for _ in 0..900 {
        let length = 100 + random.number() as usize % 1_200;
        let bytes = random.bytes(length);
        checks::generated_files(&mut Choices::new(&bytes), &mut counts);
    }
    assert!(counts.read > counts.files / 4, "{counts:?}");
    assert!(counts.files - counts.read > counts.files / 8, "{counts:?}");
    assert!(counts.evaluations > 800 && counts.without_null > 400, "{counts:?}");
    assert!(counts.with_rules > 20 && counts.with_several > 200, "{counts:?}");
    assert!(counts.failed > 60, "{counts:?}");
}

#[test]
fn a_decision_with_a_cached_regular_expression_holds_every_check() {
    let xml = r#"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="m" name="m" namespace="m">
        <decision id="d" name="d"><literalExpression><text>replace("abc", "b", "x")</text></literalExpression></decision>
        </definitions>"#;
    let mut counts = Counts::default();
    for dialect in DIALECTS {
        checks::file(xml, dialect, Vec::new(), true, &mut Choices::new(&[]), &mut counts);
    }
    assert_eq!(counts.without_null, 2, "{counts:?}");
}
