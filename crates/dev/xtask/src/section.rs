//! Generated sections of a hand-written page: each stands between the lines `<!-- NAME -->` and `<!-- /NAME -->`.

use std::ops::Range;

/// The range of a section in `page`, the text of the file `path`.
pub(crate) fn locate(path: &str, page: &str, name: &str) -> Result<Range<usize>, String> {
    let (open, close) = (format!("<!-- {name} -->\n"), format!("<!-- /{name} -->"));
    let start = page.find(&open).map(|at| at + open.len());
    let range = start.and_then(|start| Some(start..start + page[start..].find(&close)?));
    range.ok_or_else(|| format!("{path} needs the lines {} and {close}", open.trim()))
}

/// The page with new content in a section.
pub(crate) fn replace(path: &str, page: &str, name: &str, content: &str) -> Result<String, String> {
    let mut replaced = page.to_owned();
    replaced.replace_range(locate(path, page, name)?, &format!("\n{}\n\n", content.trim()));
    Ok(replaced)
}
