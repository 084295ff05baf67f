//! Models of people who use Camunda 8, as they saved them (`../shared/models` beside the repository).

use std::path::Path;

/// What a model may be refused for: constructs that Skep does not run yet.
const NOT_YET: [&str; 0] = [];

#[test]
fn every_model_is_accepted_or_has_a_construct_that_is_not_supported_yet() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../../shared/models");
    let Ok(index) = std::fs::read_to_string(folder.join("index.tsv")) else {
        skep_testing::skip("needs the public models in ../shared/models");
        return;
    };
    let mut wrong = Vec::new();
    for line in index.lines().skip(1) {
        let mut columns = line.split('\t');
        let (Some(file), Some("yes")) = (columns.next(), columns.next()) else { continue };
        if !file.ends_with(".bpmn") {
            continue;
        }
        let bytes = std::fs::read(folder.join(file)).expect(file);
        let text = skep_text::xml(&bytes).expect(file);
        let Err(refused) = skep_bpmn::parse(&text) else { continue };
        let others = refused.violations.iter().filter(|violation| {
            violation.line > 0 && !NOT_YET.iter().any(|words| violation.reason.contains(words))
        });
        wrong.extend(others.map(|violation| format!("{file}: {violation}")));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
