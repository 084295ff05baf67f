//! Builds the site with mdBook.
//!
//! The pages are staged in the layout of the repository, so relative links hold both on a code host and in the site.
//! A linked file that is no chapter becomes a plain HTML page.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use super::markdown::{self, Link};
use super::{Repository, adr_index, write};
use crate::shell::{self, Outcome};

/// The table of contents. It ends with the ADR index, below which the ADRs are added.
const SUMMARY: &str = "docs/SUMMARY.md";
const CONFIG: &str = "docs/book.toml";

/// One line for each page below `docs` that the site would lack.
pub(super) fn unlisted(repository: &Repository) -> Vec<String> {
    let chapters = chapters(repository);
    let is_unlisted = |it: &&str| it.ends_with(".md") && *it != SUMMARY && !chapters.contains(*it);
    let pages = repository.below("docs").into_iter().filter(is_unlisted);
    pages.map(|page| format!("{page}: add it to {SUMMARY}")).collect()
}

/// Stages the book in `folder`, and builds it into `folder/book`.
pub(super) fn build(repository: &Repository, folder: &Path) -> Outcome {
    for program in ["mdbook", "mdbook-mermaid"] {
        if !shell::is_installed(program, "--version") {
            return Err(format!(
                "{program} is not on PATH; install it from conda-forge, or run `cargo install --locked {program}`"
            ));
        }
    }
    if folder.exists() {
        std::fs::remove_dir_all(folder).map_err(shell::cannot("remove", folder))?;
    }
    write(&folder.join("book.toml"), repository.text(CONFIG).unwrap_or_default().as_bytes())?;
    for (path, content) in stage(repository) {
        write(&folder.join("src").join(path), &content)?;
    }
    // Writes Mermaid's script, which is embedded in that program, and adds it to the staged configuration.
    shell::run_quietly(Command::new("mdbook-mermaid").arg("install").arg(folder))?;
    shell::run(Command::new("mdbook").arg("build").arg(folder))?;
    println!("the site is {}", folder.join("book/index.html").display());
    Ok(())
}

/// The table of contents with paths from the root, and with the ADRs.
fn summary(repository: &Repository) -> String {
    let text = repository.text(SUMMARY).unwrap_or_default();
    let mut summary = rewrite(text, |link| link.target(SUMMARY));
    summary.extend(
        adr_index::all(repository).iter().map(|it| format!("  - [{}]({})\n", it.title, it.path)),
    );
    summary
}

fn chapters(repository: &Repository) -> BTreeSet<String> {
    markdown::links(&summary(repository)).into_iter().map(|link| link.destination).collect()
}

/// Path and content of each file of mdBook's source folder.
fn stage(repository: &Repository) -> Vec<(String, Vec<u8>)> {
    let chapters = chapters(repository);
    let mut files = vec![("SUMMARY.md".to_owned(), summary(repository).into_bytes())];
    let mut linked = BTreeSet::new();
    for chapter in &chapters {
        let text = rewrite(repository.text(chapter).unwrap_or_default(), |link| {
            let target = link.target(chapter).filter(|it| !chapters.contains(it))?;
            let written = link.destination.split('#').next()?.trim_end_matches('/');
            if chapters.contains(&format!("{target}/README.md")) {
                return Some(format!("{written}/README.md"));
            }
            let is_file = repository.0.contains_key(&target);
            linked.insert(target);
            Some(if is_file { staged_name(written) } else { format!("{written}/index.html") })
        });
        files.push((chapter.clone(), text.into_bytes()));
    }
    for path in &linked {
        let below = repository.below(path);
        if !below.is_empty() {
            files.push((format!("{path}/index.html"), listing(path, &below)));
        }
        files
            .extend(below.into_iter().chain([path.as_str()]).filter_map(|it| file(repository, it)));
    }
    files
}

/// Replaces the destinations for which `replacement` returns one.
fn rewrite(text: &str, mut replacement: impl FnMut(&Link) -> Option<String>) -> String {
    let mut edits = Vec::new();
    for link in markdown::links(text) {
        let at = text[link.span.clone()].rfind(&link.destination);
        edits.extend(
            at.zip(replacement(&link))
                .map(|(at, new)| (link.span.start + at, link.destination.len(), new)),
        );
    }
    edits.sort();
    let mut text = text.to_owned();
    for (start, length, new) in edits.into_iter().rev() {
        text.replace_range(start..start + length, &new);
    }
    text
}

fn is_image(path: &str) -> bool {
    path.ends_with(".png") || path.ends_with(".svg")
}

/// The site's name for a file that is no chapter. mdBook would rewrite a link that contains `.md`.
fn staged_name(path: &str) -> String {
    if is_image(path) { path.to_owned() } else { format!("{}.html", path.replace(".md", "-md")) }
}

fn file(repository: &Repository, path: &str) -> Option<(String, Vec<u8>)> {
    let bytes = repository.0.get(path)?;
    let content = if is_image(path) {
        bytes.clone()
    } else {
        html(path, &escape(&String::from_utf8_lossy(bytes)))
    };
    Some((staged_name(path), content))
}

fn listing(folder: &str, paths: &[&str]) -> Vec<u8> {
    let line = |path: &&str| {
        let name = escape(&path[folder.len() + 1..]);
        format!("<a href=\"{}\">{name}</a>", staged_name(&name))
    };
    html(folder, &paths.iter().map(line).collect::<Vec<_>>().join("\n"))
}

fn html(path: &str, body: &str) -> Vec<u8> {
    let title = escape(path);
    format!("<!doctype html><meta charset=\"utf-8\"><title>{title}</title><h1>{title}</h1><pre>{body}</pre>\n").into_bytes()
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('"', "&quot;")
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn links_out_of_the_manual_get_pages() {
        let repository = Repository::of(&[
            (SUMMARY, "- [A](a.md)\n- [Examples](../examples/README.md)\n"),
            ("docs/a.md", "[1](../src/a.rs) [2](../src) [3](../examples) [4](a.md#b) ![5](c.svg)"),
            ("docs/c.svg", "<svg/>"),
            ("docs/forgotten.md", ""),
            ("examples/README.md", ""),
            ("src/a.rs", "Vec<u8>"),
        ]);
        assert_eq!(unlisted(&repository), ["docs/forgotten.md: add it to docs/SUMMARY.md"]);
        let files: BTreeMap<_, _> = stage(&repository).into_iter().collect();
        let text = |path: &str| std::str::from_utf8(&files[path]).unwrap();
        assert_eq!(text("SUMMARY.md"), "- [A](docs/a.md)\n- [Examples](examples/README.md)\n");
        assert_eq!(
            text("docs/a.md"),
            "[1](../src/a.rs.html) [2](../src/index.html) [3](../examples/README.md) [4](a.md#b) ![5](c.svg)"
        );
        assert_eq!(text("docs/c.svg"), "<svg/>");
        assert!(text("src/a.rs.html").contains("Vec&lt;u8>"));
        assert!(text("src/index.html").contains("<a href=\"a.rs.html\">a.rs</a>"));
    }
}
