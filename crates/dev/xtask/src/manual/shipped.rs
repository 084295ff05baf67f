//! The manual as the archive ships it: Markdown in the layout of the repository, without links into the source code.

use super::{Repository, markdown};

/// The folders that the manual's readers use. The pages in the root come with them.
const FOLDERS: [&str; 5] = ["deploy", "docs", "examples", "experiments", "models"];

fn is_shipped(path: &str) -> bool {
    let folder = path.split('/').next().unwrap_or_default();
    FOLDERS.contains(&folder) || folder.ends_with(".md") || path == "LICENSE"
}

/// The shipped files.
pub(crate) fn files(repository: &Repository) -> Repository {
    let shipped = repository.0.iter().filter(|(path, _)| is_shipped(path));
    let content = |(path, bytes): (&String, &Vec<u8>)| {
        let page = repository.text(path).filter(|_| path.ends_with(".md"));
        (path.clone(), page.map_or_else(|| bytes.clone(), |it| unlinked(path, it).into_bytes()))
    };
    Repository(shipped.map(content).collect())
}

/// The page with only the label of each link whose target is not shipped.
fn unlinked(path: &str, page: &str) -> String {
    let mut text = page.to_owned();
    for link in markdown::links(page).into_iter().rev() {
        if link.target(path).is_none_or(|it| !is_shipped(&it))
            && let Some((label, _)) = page[link.span.clone()].rsplit_once("](")
        {
            text.replace_range(link.span, label.trim_start_matches('!').trim_start_matches('['));
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_into_the_source_becomes_its_label() {
        let page = "[`a`](../crates/a.rs), [b](b.md#c), [up](../README.md) and [d](../console).";
        assert_eq!(unlinked("models/a.md", page), "`a`, [b](b.md#c), [up](../README.md) and d.");
    }
}
