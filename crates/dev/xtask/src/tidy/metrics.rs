//! Every metric has a row in the page for operators, and every row a metric.

use std::collections::BTreeSet;

use super::Tree;
use super::source::Source;

const PAGE: &str = "docs/reference/metrics.md";

pub(super) fn check(tree: &Tree, offences: &mut Vec<String>) {
    let page = tree.text(PAGE);
    let told: BTreeSet<&str> = names(page, '`').collect();
    let mut counted = BTreeSet::new();
    let counts = |source: &&Source| {
        source.is_rust() && !source.is_test() && !source.path.starts_with("crates/dev/xtask")
// Log targets look like metrics.
&& !source.path.ends_with("logger_aliases.rs")
    };
    for source in tree.sources.iter().filter(counts) {
        let text = source.text().unwrap_or("");
        for name in names(text, '"') {
            if !told.contains(name) {
                offences.push(format!(
                    "{}: the metric {name} has no row in {PAGE}",
                    source.path.display()
                ));
            }
            counted.insert(name);
        }
    }
    for name in told.difference(&counted) {
        offences.push(format!("{PAGE}: there is no metric {name} any more; take the row out"));
    }
}

/// Names of metrics between two of these marks.
fn names(text: &str, mark: char) -> impl Iterator<Item = &str> {
    let is_name = |part: &&str| {
        part.strip_prefix("skep_").is_some_and(|rest| {
            rest.chars().all(|letter| letter.is_ascii_lowercase() || letter == '_')
        })
    };
    text.split(mark).filter(is_name)
}

#[cfg(test)]
mod tests {
    use super::names;

    #[test]
    fn names_stand_between_marks() {
        let found: Vec<_> =
            names("a `skep_links` b `skep_links::x` `skep_jobs_total`", '`').collect();
        assert_eq!(found, ["skep_links", "skep_jobs_total"]);
    }
}
