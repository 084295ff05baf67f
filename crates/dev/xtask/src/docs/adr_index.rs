//! Generates the index of the ADRs from their titles and status lines.

use super::Repository;

pub(super) const PATH: &str = "docs/adr/README.md";

const HEAD: &str = "# Architecture decision records\n\n\
    <!-- Generated from the titles and status lines of the ADRs: cargo xtask docs --fix -->\n\n\
    Each record gives the reasons for one decision. Each holds as it is written: a change to a decision rewrites its record.\n\n\
    | decision | status |\n|---|---|\n";

/// What the index shows of one ADR.
pub(super) struct Adr<'a> {
    pub(super) path: &'a str,
    pub(super) title: &'a str,
    status: &'a str,
}

/// The ADRs, in the order of their numbers.
pub(super) fn all(repository: &Repository) -> Vec<Adr<'_>> {
    let paths = repository.below("docs/adr").into_iter().filter(|path| *path != PATH);
    let adr = |path| {
        let text = repository.text(path)?;
        let title = text.lines().next()?.strip_prefix("# ")?;
        let status = text.lines().find_map(|it| it.trim_start_matches('*').strip_prefix("Status"));
        let status = status.map_or("not stated", |it| it.trim_matches(['*', '.', ':', ' ']));
        Some(Adr { path, title, status })
    };
    paths.filter_map(adr).collect()
}

pub(super) fn render(repository: &Repository) -> String {
    let row = |adr: Adr<'_>| {
        format!(
            "| [{}]({}) | {} |\n",
            adr.title,
            adr.path.trim_start_matches("docs/adr/"),
            adr.status
        )
    };
    std::iter::once(HEAD.to_owned()).chain(all(repository).into_iter().map(row)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_titles_with_their_status() {
        let repository = Repository::of(&[
            ("docs/adr/0001-a.md", "# ADR 1: a\n\n**Status.** Accepted.\n"),
            ("docs/adr/0002-b.md", "# ADR 2: b\n"),
            (PATH, "# Index"),
        ]);
        let rows = "| [ADR 1: a](0001-a.md) | Accepted |\n| [ADR 2: b](0002-b.md) | not stated |\n";
        assert_eq!(render(&repository), format!("{HEAD}{rows}"));
    }
}
