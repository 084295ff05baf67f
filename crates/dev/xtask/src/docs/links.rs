//! Link check: links in Markdown files, and pages that messages, alerts and the chart name. It fetches nothing.

use std::collections::{BTreeMap, BTreeSet};

use super::Repository;
use super::markdown::{self, Link};

/// The folder whose tests name pages that do not exist.
const OWN_SOURCES: &str = "crates/dev/xtask/src/docs/";

/// One line for each link whose file or heading does not exist.
pub(super) fn broken(repository: &Repository) -> Vec<String> {
    let pages = repository.texts().filter(|(path, _)| path.ends_with(".md"));
    let anchors: BTreeMap<&str, BTreeSet<String>> =
        pages.map(|(path, text)| (path, markdown::anchors(text))).collect();
    let mut broken = Vec::new();
    for (path, text) in repository.texts().filter(|(path, _)| !path.starts_with(OWN_SOURCES)) {
        let (links, base) = if path.ends_with(".md") {
            (markdown::links(text), path)
        } else {
            (mentions(text), "")
        };
        for link in links {
            let exists =
                |it: &String| repository.0.contains_key(it) || !repository.below(it).is_empty();
            let problem = match (link.target(base).filter(exists), link.anchor()) {
                (None, _) => "no such file in the repository",
                (Some(target), Some(anchor))
                    if !anchors.get(target.as_str()).is_some_and(|it| it.contains(anchor)) =>
                {
                    "no such heading"
                }
                _ => continue,
            };
            let line = 1 + text[..link.span.start].matches('\n').count();
            broken.push(format!("{path}:{line}: {}: {problem}", link.destination));
        }
    }
    broken
}

/// Pages that a source file names from the root: `docs/page.md`, `docs/page.md#anchor` or `"Heading" in docs/page.md`.
fn mentions(text: &str) -> Vec<Link> {
    let is_path = |letter: char| letter.is_ascii_alphanumeric() || "/.-_#".contains(letter);
    let mut links = Vec::new();
    for (start, _) in text.match_indices("docs/") {
        let (before, rest) = text.split_at(start);
        let path =
            rest.split(|it| !is_path(it)).next().unwrap_or_default().trim_end_matches(['.', '#']);
        let is_in_other_path = before.ends_with(is_path) && !before.ends_with("../");
        if is_in_other_path || !(path.ends_with(".md") || path.contains(".md#")) {
            continue;
        }
        let heading = before.strip_suffix("\" in ").and_then(|it| it.rsplit('"').next());
        let anchor = heading.map(|it| format!("#{}", markdown::slug(it))).unwrap_or_default();
        links
            .push(Link { destination: format!("{path}{anchor}"), span: start..start + path.len() });
    }
    links
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_missing_files_and_headings() {
        let page = "# Top\n[a](#top) [b](../src) [c](../src/main.rs)\n[d](gone.md)\n[e](a.md#gone)\n[f](../sr)";
        let repository = Repository::of(&[("docs/a.md", page), ("src/main.rs", "")]);
        let expected = [
            "docs/a.md:3: gone.md: no such file in the repository",
            "docs/a.md:4: a.md#gone: no such heading",
            "docs/a.md:5: ../sr: no such file in the repository",
        ];
        assert_eq!(broken(&repository), expected);
    }

    #[test]
    fn checks_the_pages_that_sources_name() {
        let source = r#"See docs/a.md. docs/a.md#the-top, \"The top\" in docs/a.md, https://x/docs/y.md
            "../docs/gone.md" docs/a.md#gone \"Old title\" in docs/a.md"#;
        let repository = Repository::of(&[("docs/a.md", "# The top"), ("main.rs", source)]);
        let expected = [
            "main.rs:2: docs/gone.md: no such file in the repository",
            "main.rs:2: docs/a.md#gone: no such heading",
            "main.rs:2: docs/a.md#old-title: no such heading",
        ];
        assert_eq!(broken(&repository), expected);
    }
}
