//! `cargo xtask docs`: checks the manual, and builds it as a site with mdBook.

mod adr_index;
mod constants;
mod limits_page;
mod links;
mod site;

use std::path::Path;

use crate::manual::{Repository, markdown};
use crate::nightly::{record, table};
use crate::shell::{self, Outcome};
use crate::workspace;

/// Words in the README and the manual, apart from the reference and the ADRs: what one can read in an afternoon.
const WORDS_MAX: usize = 45_000;

/// Arguments of `cargo xtask docs`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Only check the links and the generated pages; needs no mdBook
    #[arg(long)]
    check: bool,
    /// Regenerate the limits page, the ADR index and the nightly results, then check; needs no mdBook
    #[arg(long)]
    fix: bool,
}

/// Checks the manual, and builds the site unless the options say otherwise.
pub(crate) fn run(options: &Options) -> Outcome {
    let root = workspace::root();
    if options.fix {
        for (path, page) in generated(&Repository::read(&root)?)? {
            write(&root.join(path), page.as_bytes())?;
        }
    }
    let repository = Repository::read(&root)?;
    let problems = problems(&repository)?;
    if !problems.is_empty() {
        return Err(format!(
            "the manual has {} problems:\n{}",
            problems.len(),
            problems.join("\n")
        ));
    }
    println!("all links resolve, and the generated pages are current");
    if options.check || options.fix {
        return Ok(());
    }
    site::build(&repository, &workspace::target()?.join("manual"))
}

fn excess_words(repository: &Repository) -> Option<String> {
    let is_counted = |path: &str| match path.strip_prefix("docs/") {
        Some(page) => !page.starts_with("reference/") && !page.starts_with("adr/"),
        None => path == "README.md",
    };
    let pages = repository.texts().filter(|(path, _)| path.ends_with(".md") && is_counted(path));
    let words: usize = pages.map(|(_, text)| text.split_whitespace().count()).sum();
    (words > WORDS_MAX).then(|| {
        format!(
            "docs: {words} words, of at most {WORDS_MAX}; move exhaustive cases to docs/reference"
        )
    })
}

/// Path and expected content of each page that this task generates.
fn generated(repository: &Repository) -> Result<[(&'static str, String); 3], String> {
    let text = |path| repository.text(path).ok_or_else(|| format!("{path} is missing"));
    Ok([
        (limits_page::PATH, limits_page::render(repository)?),
        (adr_index::PATH, adr_index::render(repository)),
        (table::PAGE, table::render(text(table::PAGE)?, text(record::PATH)?)?),
    ])
}

fn problems(repository: &Repository) -> Result<Vec<String>, String> {
    let mut problems = links::broken(repository);
    problems.extend(site::unlisted(repository));
    problems.extend(excess_words(repository));
    for (path, page) in generated(repository)? {
        if repository.text(path) != Some(&page) {
            problems.push(format!("{path}: is stale; run `cargo xtask docs --fix`"));
        }
    }
    Ok(problems)
}

fn write(path: &Path, content: &[u8]) -> Outcome {
    let created = path.parent().map_or(Ok(()), std::fs::create_dir_all);
    created.and_then(|()| std::fs::write(path, content)).map_err(shell::cannot("write", path))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_shipped_manual_has_no_dead_link() {
        let shipped = crate::manual::shipped::files(&Repository::read(&workspace::root()).unwrap());
        assert!(shipped.text("docs/tutorial.md").is_some());
        assert_eq!(links::broken(&shipped), [""; 0]);
    }

    #[test]
    fn the_manual_has_no_broken_link_and_no_stale_page() {
        let problems = problems(&Repository::read(&workspace::root()).unwrap()).unwrap();
        assert!(problems.is_empty(), "{}", problems.join("\n"));
    }
}
