//! The tables of FEEL cases: one case a line, `expression | variables | result | warnings`.
//!
//! `unary tests` alone on a line begins a section of unary tests; `⏎` in an expression is a line break; `#` begins a
//! comment. Two comments have a meaning: `#   RESULT` right after a case is Camunda's result where Skep differs on
//! purpose, and `# since 8.7` names the Camunda version that the following cases need.

/// A table's name and text.
macro_rules! embedded {
    ($name:literal) => {
        ($name, include_str!(concat!("../../../../feel/tests/cases/", $name)))
    };
}

/// The tables that come with Skep, each with the name of its file.
pub(crate) const TABLES: &[(&str, &str)] = &[
    embedded!("arguments.txt"),
    embedded!("differences.txt"),
    embedded!("differences_unary.txt"),
    embedded!("functions.txt"),
    embedded!("guide_functions.txt"),
    embedded!("guide_language.txt"),
    embedded!("guide_temporal.txt"),
    embedded!("guide_unary_tests.txt"),
    embedded!("language.txt"),
    embedded!("newer.txt"),
    embedded!("operators.txt"),
    embedded!("operators_in_tests.txt"),
    embedded!("patterns.txt"),
    embedded!("processes.txt"),
    embedded!("temporal.txt"),
    embedded!("unary_tests.txt"),
    embedded!("zeebe.txt"),
];

/// The field separator.
const SEPARATOR: &str = " | ";

/// The prefix of the comment with Camunda's result.
const CAMUNDA_RESULT: &str = "#   ";

/// The prefix of the comment with the version of the following cases.
const SINCE: &str = "# since ";

/// One case of a table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Case {
    /// File and line, as `name:line`.
    pub(crate) place: String,
    /// The expression, or the unary tests.
    pub(crate) text: String,
    /// The variables: a FEEL context, or empty.
    pub(crate) variables: String,
    /// The result: what `string` shows (texts in JSON quotes), `PARSE`, or `FAIL`.
    pub(crate) expected: String,
    /// Whether the text is unary tests; the input is the variable `?`.
    pub(crate) unary: bool,
    /// Camunda's result, where Skep differs on purpose.
    pub(crate) camunda_result: Option<String>,
    /// The version of Camunda that has this first, if it is newer than the tables' own.
    pub(crate) since: Option<String>,
}

/// Reads a table. A line without a result is an error that names the line.
pub(crate) fn read(name: &str, text: &str) -> Result<Vec<Case>, String> {
    let mut cases: Vec<Case> = Vec::new();
    let (mut unary, mut since, mut after_case) = (false, None, false);
    for (line, number) in text.lines().zip(1..) {
        let place = format!("{name}:{number}");
        let case_before = std::mem::replace(&mut after_case, false);
        if let Some(version) = line.strip_prefix(SINCE) {
            since = Some(version.trim().to_owned());
        } else if let Some(result) = line.strip_prefix(CAMUNDA_RESULT).filter(|_| case_before) {
            if let Some(case) = cases.last_mut() {
                case.camunda_result = Some(result.trim().to_owned());
            }
        } else if line.trim() == "unary tests" {
            unary = true;
        } else if !line.starts_with('#') && !line.trim().is_empty() {
            let mut fields = line.split(SEPARATOR).map(str::trim);
            let (Some(text), Some(variables), Some(expected)) =
                (fields.next(), fields.next(), fields.next())
            else {
                return Err(format!("{place}: expected `expression | variables | result`"));
            };
            cases.push(Case {
                place,
                text: text.replace('⏎', "\n"),
                variables: variables.to_owned(),
                expected: expected.to_owned(),
                unary,
                camunda_result: None,
                since: since.clone(),
            });
            after_case = true;
        }
    }
    Ok(cases)
}
