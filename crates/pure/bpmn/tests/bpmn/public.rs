//! Models of people who use Camunda 8, as they saved them (`../shared/models` beside the repository).

use std::path::Path;

/// What a model may be refused for: constructs that Skep does not run yet.
const NOT_YET: [&str; 0] = [];

/// The name and the text of each valid model; `None`, and the test is skipped, without the folder.
pub(crate) fn valid_models() -> Option<Vec<(String, String)>> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../../shared/models");
    let Ok(index) = std::fs::read_to_string(folder.join("index.tsv")) else {
        skep_testing::skip("needs the public models in ../shared/models");
        return None;
    };
    let mut models = Vec::new();
    for line in index.lines().skip(1) {
        let mut columns = line.split('\t');
        let (Some(file), Some("yes")) = (columns.next(), columns.next()) else { continue };
        if !file.ends_with(".bpmn") {
            continue;
        }
        let bytes = std::fs::read(folder.join(file)).expect(file);
        models.push((file.to_owned(), skep_text::xml(&bytes).expect(file).into_owned()));
    }
    Some(models)
}

#[test]
fn every_model_is_accepted_or_has_a_construct_that_is_not_supported_yet() {
    let Some(models) = valid_models() else { return };
    let mut wrong = Vec::new();
    for (file, text) in models {
        let Err(refused) = skep_bpmn::parse(&text) else { continue };
        let others = refused.violations.iter().filter(|violation| {
            violation.line > 0 && !NOT_YET.iter().any(|words| violation.reason.contains(words))
        });
        wrong.extend(others.map(|violation| format!("{file}: {violation}")));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
